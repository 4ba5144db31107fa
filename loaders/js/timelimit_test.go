package js

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
)

// hold reserves more than the shared response buffers, and keeps them for half a timeout.
func hold(ctx context.Context, h *host) error {
	if err := h.bodies.Reserve(ctx, sharedBodyBytes+1); err != nil {
		return err
	}
	select {
	case <-time.After(defaultTimeout/2 - time.Millisecond):
	case <-ctx.Done():
	}
	return ctx.Err()
}

func TestWaitingForBuffersDoesNotRepeatCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const calls = 20 * defaultHeavyCalls // ten timeouts of work
		l := openTrusted(t, Spec{})
		var attempts atomic.Int64
		var wg sync.WaitGroup
		for range calls {
			wg.Go(func() {
				if err := l.execute(t.Context(), guest.Call{}, func(ctx context.Context, _ instance, h *host, _ guest.Call) error {
					attempts.Add(1)
					return hold(ctx, h)
				}); err != nil {
					t.Error(err)
				}
			})
		}
		if wg.Wait(); attempts.Load() != calls {
			t.Errorf("%d attempts for %d calls", attempts.Load(), calls)
		}
	})
}

func TestLastingOverloadEndsACallWithoutRepeatingIt(t *testing.T) {
	for name, overload := range map[string]func(*single){
		"buffers": func(l *single) { l.bodies.waits.Add(1) },
		"lagging worker": func(l *single) {
			if err := l.pool.acquire(context.Background(), &attempt{pool: l.pool}); err != nil {
				t.Error(err)
			}
		},
		"CPU": func(l *single) {
			l.pool.mu.Lock()
			defer l.pool.mu.Unlock()
			l.pool.overloads++
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, began, attempts := openTrusted(t, Spec{}), time.Now(), 0
				err := l.execute(t.Context(), guest.Call{}, func(ctx context.Context, _ instance, h *host, _ guest.Call) error {
					attempts++
					h.fetched.Store(true)
					for ctx.Err() == nil {
						overload(l)
						select {
						case <-time.After(defaultTimeout / 3):
						case <-ctx.Done():
						}
					}
					return ctx.Err()
				})
				if took := time.Since(began); attempts != 1 || took != maxAttempts*defaultTimeout || err == nil || !strings.Contains(err.Error(), "too many calls") {
					t.Errorf("%d attempts in %v: %v", attempts, took, err)
				}
			})
		})
	}
}

func TestBusyCallIsNotLagging(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &host{attempt: &attempt{member: &member{calls: 2}}}
		h.beginRequest()
		time.Sleep(2 * maxLag)
		asking := h.lagging()
		h.endRequest()
		answered := h.lagging()
		if time.Sleep(2 * maxLag); asking || answered || !h.lagging() {
			t.Errorf("lagging while asking: %v, just after the answer: %v, long after it: %v", asking, answered, h.lagging())
		}
	})
}

func TestCongestionEvictsOnlyTheComputingCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := openTrusted(t, Spec{})
		a := &attempt{pool: l.pool, bodies: l.bodies.begin(nil)}
		if err := l.pool.acquire(t.Context(), a); err != nil {
			t.Fatal(err)
		}
		l.startLimit(t.Context(), a, 0)
		a.shared, a.member.shared = true, true
		l.bodies.waits.Add(1)
		a.Observe(guest.Computing)
		if a.limit.Err() == nil || a.member.evicted.Err() != nil {
			t.Errorf("the call's context: %v; its neighbors': %v", a.limit.Err(), a.member.evicted.Err())
		}
		if !l.pool.release(a, &loader.Error{Kind: loader.TimedOut, Limit: loader.LimitTimeout}) || !a.dedicated {
			t.Error("the call is not repeated in a dedicated worker")
		}
	})
}

type endedInstance struct{ instance }

func (endedInstance) Ended() bool { return true }

func TestRestartNamesItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		p := openTrusted(t, Spec{Capabilities: capability.Set{Log: slog.New(slog.NewTextHandler(&log, nil))}}).pool
		a := &attempt{pool: p}
		if err := p.acquire(t.Context(), a); err != nil {
			t.Fatal(err)
		}
		a.member.instance = endedInstance{a.member.instance}
		p.release(a, loader.Limitf(loader.LimitMemory, "64MiB", "out of memory"))
		if want := "restarting a worker, because its calls exceeded loader.limits.max-memory = 64MiB"; !strings.Contains(log.String(), want) {
			t.Errorf("log = %q, want %q", &log, want)
		}
	})
}
