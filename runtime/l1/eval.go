package l1

import (
	"context"
	"crypto/sha1"
	"encoding/hex"

	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/redis/rueidis"
)

// RecordScript is a Lua script on one key that is not a cache entry, such as the service's storage
// counters and logs. It must return an array of strings.
type RecordScript struct{ name, source, sha string }

// NewRecordScript returns a script with the given name in errors and metrics.
func NewRecordScript(name, source string) *RecordScript {
	sum := sha1.Sum([]byte(source))
	return &RecordScript{name: name, source: source, sha: hex.EncodeToString(sum[:])}
}

// Eval runs s on the key KeyPrefix + "{}" + key, under the command timeout and circuit breakers.
// The key must be outside every namespace's entries: "!name" belongs to the service, and
// "namespace!name" counts toward that namespace's storage. The error is an *Error. A script whose
// outcome is unknown is not sent again.
func (c *Client) Eval(ctx context.Context, s *RecordScript, key string, args ...string) ([]string, error) {
	call := recordCall{s, c.opts.KeyPrefix + "{}" + key, args}
	replies, errs := transport.Do(ctx, c.redis, length(args), []recordCall{call},
		func(ctx context.Context, conn *transport.Conn, _ []recordCall) ([][]string, []error) {
			reply, err := call.send(ctx, conn)
			return [][]string{reply}, []error{err}
		})
	return replies[0], errs[0]
}

type recordCall struct {
	script *RecordScript
	key    string
	args   []string
}

func (c recordCall) Op() string     { return c.script.name }
func (c recordCall) Key() string    { return c.key }
func (c recordCall) ReadOnly() bool { return false }

func (c recordCall) send(ctx context.Context, conn *transport.Conn) ([]string, error) {
	result := conn.Do(ctx, conn.B().Evalsha().Sha1(c.script.sha).Numkeys(1).Key(c.key).Arg(c.args...).Build())
	if e, ok := rueidis.IsRedisErr(result.Error()); ok && e.IsNoScript() {
		result = conn.Do(ctx, conn.B().Eval().Script(c.script.source).Numkeys(1).Key(c.key).Arg(c.args...).Build())
	}
	return result.AsStrSlice()
}
