package deploy

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/host/internal/roster"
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
		m := NewManager(stalled, roster.New(stalled, ""), nil)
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

// stalledKey passes on all commands but those for one key, which wait until their context ends.
type stalledKey struct {
	records.Redis
	key string
}

func (r stalledKey) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error) {
	if key == r.key {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return r.Redis.Eval(ctx, s, key, args...)
}

func TestDeploymentDoesNotQueueBehindSyncs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, running := NewManager(stalledKey{newFleet(t).redis, "stalled"}, roster.New(nil, ""), discard), &instance{}
		defer m.Close()
		for range 2 * maxCommands {
			go func() { _, _ = get(m.ctx, m.redis, "stalled") }()
		}
		synctest.Wait()
		cfg := &config.Config{Redis: config.Redis{Heartbeat: time.Hour}, Deploy: config.Deploy{Key: fleetKey, Dir: t.TempDir(), MaxHistory: 3, MaxPerMinute: 1}}
		m.NewFollower(cfg, config.Namespace{Name: namespace, Loader: &config.Loader{Deployable: true}}, running).Start()
		go func() { _, _ = m.Deploy(t.Context(), Request{Namespace: namespace}, config.JS, []byte("code")) }()
		time.Sleep(time.Second)
		if got := string(running.Running().Code); got != "code" {
			t.Errorf("the instance runs %q", got)
		}
	})
}
