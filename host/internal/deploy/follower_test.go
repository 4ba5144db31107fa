package deploy

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/runtime/l1"
)

// slowWithdrawals is a Redis that withdraws a report after a delay, and fails other commands.
type slowWithdrawals struct {
	delay     time.Duration
	withdrawn []string // instance IDs
}

func (r *slowWithdrawals) Eval(ctx context.Context, s *l1.RecordScript, _ string, args ...string) ([]string, error) {
	if s != roster.ReportScript || args[2] != "" {
		return nil, &l1.Error{Op: "test", Err: l1.ErrAway}
	}
	select {
	case <-time.After(r.delay):
		r.withdrawn = append(r.withdrawn, args[0])
		return nil, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func TestCloseWaitsBrieflyForTheWithdrawal(t *testing.T) {
	for _, delay := range []time.Duration{withdrawTimeout - time.Millisecond, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			redis := &slowWithdrawals{delay: delay}
			m := NewManager(redis, roster.New(redis, ""), nil, nil, discard)
			cfg := &config.Config{Redis: config.Redis{Heartbeat: time.Minute}, Deploy: config.Deploy{Key: fleetKey, Dir: t.TempDir()}}
			m.NewFollower(cfg, config.Namespace{Name: namespace, Loader: &config.Loader{Deployable: true}}, &instance{}).Start()
			synctest.Wait()
			began := time.Now()
			m.Close()
			if took, want := time.Since(began), min(delay, withdrawTimeout); took != want {
				t.Errorf("Redis needs %v: Close took %v, want %v", delay, took, want)
			}
			if got, want := slices.Contains(redis.withdrawn, m.id), delay < withdrawTimeout; got != want {
				t.Errorf("Redis needs %v: withdrawn = %v, want %v", delay, got, want)
			}
		})
	}
}

// countedReads counts the reads of one namespace's record.
type countedReads struct {
	records.Redis
	key   string
	reads atomic.Int64
}

func (r *countedReads) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error) {
	if key == r.key {
		r.reads.Add(1)
	}
	return r.Redis.Eval(ctx, s, key, args...)
}

func TestChangesOfOneNamespaceDoNotSyncAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		redis := &countedReads{Redis: newFleet(t).redis, key: store{namespace: "bystander"}.recordKey()}
		m := NewManager(redis, roster.New(redis, ""), nil, nil, discard)
		defer m.Close()
		cfg := &config.Config{Redis: config.Redis{Heartbeat: time.Hour}, Deploy: config.Deploy{Key: fleetKey, Dir: t.TempDir(), MaxHistory: 3, MaxPerMinute: 100}}
		follow := func(name string) {
			m.NewFollower(cfg, config.Namespace{Name: name, Loader: &config.Loader{Deployable: true}}, &instance{}).Start()
		}
		deploy := func() {
			if _, err := m.Deploy(t.Context(), Request{Namespace: namespace}, config.JS, []byte("code")); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		follow("bystander")
		follow(namespace)
		deploy() // the first change in an empty Redis could follow a loss of data
		time.Sleep(time.Second)
		before := redis.reads.Load()
		deploy()
		deploy() // within the same poll interval
		follow("added")
		time.Sleep(time.Second)
		if n := redis.reads.Load() - before; n != 0 {
			t.Errorf("the record of an unchanged namespace was read %d times", n)
		}
	})
}
