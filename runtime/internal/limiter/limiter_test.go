package limiter_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/internal/limiter"
)

func TestQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := limiter.Limits{MaxActive: 1, MaxQueued: 4, MaxWait: time.Second,
			ErrBusy: errors.New("busy"), ErrQueueFull: errors.New("full")}
		var l limiter.Limiter
		l.SetLimits(limits)
		acquire := func(ctx context.Context) <-chan error {
			done := make(chan error, 1)
			go func() { done <- l.Acquire(ctx) }()
			synctest.Wait()
			return done
		}
		check := func(name string, got, want error) {
			t.Helper()
			if !errors.Is(got, want) {
				t.Errorf("%s: got %v, want %v", name, got, want)
			}
		}
		check("free slot", l.TryAcquire(), nil)
		check("no free slot", l.TryAcquire(), limits.ErrBusy)

		ctx, cancel := context.WithCancel(t.Context())
		first, canceled, second, last := acquire(t.Context()), acquire(ctx), acquire(t.Context()), acquire(t.Context())
		check("full queue", <-acquire(t.Context()), limits.ErrQueueFull)
		cancel()
		check("cancellation", <-canceled, context.Canceled)
		l.Release()
		check("release", <-first, nil)
		limits.MaxActive = 2
		l.SetLimits(limits)
		check("resize", <-second, nil)
		check("timeout", <-last, limits.ErrBusy)
		if active, queued := l.Usage(); active != 2 || queued != 0 {
			t.Errorf("%d active and %d queued, want 2 and 0", active, queued)
		}
	})
}
