package deploy

import (
	"context"

	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/runtime/l1"
)

// maxCommands bounds the commands of each kind in flight. All followers sync at the same moment, and thousands
// of commands at once would time out and open the circuit breaker that tenants share.
const maxCommands = 64

// throttled is a Redis whose commands wait for a slot before their timeout starts. Urgent commands
// have slots of their own, so that a deployment does not queue behind the syncs of all namespaces.
type throttled struct {
	redis           records.Redis
	routine, urgent chan struct{}
}

func throttle(redis records.Redis) records.Redis {
	return throttled{redis, make(chan struct{}, maxCommands), make(chan struct{}, maxCommands)}
}

type urgentKey struct{}

// urgently marks the commands that a client or a rollout is waiting for.
func urgently(ctx context.Context) context.Context { return context.WithValue(ctx, urgentKey{}, true) }

func (t throttled) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error) {
	slots := t.routine
	if ctx.Value(urgentKey{}) != nil {
		slots = t.urgent
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done(): // Eval reports it like any other cancellation
	}
	return t.redis.Eval(ctx, s, key, args...)
}
