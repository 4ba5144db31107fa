package deploy

import (
	"context"

	"github.com/cocache/cocache/runtime/l1"
)

// maxCommands bounds the commands in flight. All followers sync at the same moment, and thousands
// of commands at once would time out and open the circuit breaker that tenants share.
const maxCommands = 64

// throttled is a Redis whose commands wait for a slot before their timeout starts.
type throttled struct {
	redis Redis
	slots chan struct{}
}

func throttle(redis Redis) Redis { return throttled{redis, make(chan struct{}, maxCommands)} }

func (t throttled) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error) {
	select {
	case t.slots <- struct{}{}:
		defer func() { <-t.slots }()
	case <-ctx.Done(): // Eval reports it like any other cancellation
	}
	return t.redis.Eval(ctx, s, key, args...)
}
