package deploy

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/cocache/cocache/runtime/l1"
)

// stalledRedis answers when release is closed.
type stalledRedis struct {
	calls   atomic.Int64
	release chan struct{}
}

func (r *stalledRedis) Eval(context.Context, *l1.RecordScript, string, ...string) ([]string, error) {
	r.calls.Add(1)
	<-r.release
	return nil, nil
}

func TestCommandsInFlightAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const commands = 3 * maxCommands
		stalled := &stalledRedis{release: make(chan struct{})}
		m := NewManager(stalled, nil)
		defer m.Close()
		for range commands {
			go func() { _, _ = m.redis.Eval(t.Context(), nil, "key") }()
		}
		synctest.Wait()
		if got := stalled.calls.Load(); got != maxCommands {
			t.Errorf("%d commands are in flight, want %d", got, maxCommands)
		}
		close(stalled.release)
		synctest.Wait()
		if got := stalled.calls.Load(); got != commands {
			t.Errorf("%d commands ran, want %d", got, commands)
		}
	})
}
