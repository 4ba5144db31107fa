package l1

import (
	"context"

	"github.com/cocache/cocache/runtime/internal/script"
)

// RecordScript is a Lua script on one key that is not a cache entry, such as the service's storage
// counters and logs. It must return an array of strings.
type RecordScript struct{ script *script.Script }

// NewRecordScript returns a script with the given name in errors and metrics.
func NewRecordScript(name, source string) *RecordScript {
	return &RecordScript{script.New(name, source, nil, nil)}
}

// Eval runs s on the key KeyPrefix + "{}" + key, under the command timeout and circuit breakers.
// The key must be outside every namespace's entries: "!name" belongs to the service, and
// "namespace!name" counts toward that namespace's storage. The error is an *Error. A script whose
// outcome is unknown is not sent again.
func (c *Client) Eval(ctx context.Context, s *RecordScript, key string, args ...string) ([]string, error) {
	return script.Eval(ctx, c.redis, s.script.Call([]string{c.opts.KeyPrefix + "{}" + key}, args...))
}
