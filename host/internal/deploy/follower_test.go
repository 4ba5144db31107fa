package deploy

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/l1"
)

// slowWithdrawals is a Redis that withdraws a report after a delay, and fails other commands.
type slowWithdrawals struct {
	delay     time.Duration
	withdrawn []string // instance IDs
}

func (r *slowWithdrawals) Eval(ctx context.Context, s *l1.RecordScript, _ string, args ...string) ([]string, error) {
	if s != reportScript || args[2] != "" {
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
			m := NewManager(redis, &instance{}, discard)
			m.Configure(&config.Config{
				Redis:      config.Redis{Heartbeat: time.Minute},
				Deploy:     config.Deploy{Key: fleetKey, Dir: t.TempDir()},
				Namespaces: []config.Namespace{{Name: namespace, Loader: &config.Loader{Deployable: true}}},
			})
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
