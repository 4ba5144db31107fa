package js

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
)

// openTrusted returns a loader whose pool the test drives directly. It must run in a synctest bubble.
func openTrusted(t *testing.T, s Spec) *single {
	t.Helper()
	s.Name, s.Source, s.Isolation = "a.js", []byte(`export const load = () => 1`), Trusted
	l, err := Open(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l.(*single)
}

// admitAll acquires attempts and passes each to admitted, until the pool makes one wait.
func admitAll(t *testing.T, p *pool, isolated bool, admitted func(*attempt)) (attempts []*attempt) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	for len(attempts) < defaultMaxInstances {
		a := &attempt{pool: p, isolated: isolated}
		if p.acquire(ctx, a) != nil {
			break
		}
		admitted(a)
		attempts = append(attempts, a)
	}
	return attempts
}

func TestQueuedCallGivesUpAfterMaxWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := openTrusted(t, Spec{})
		computing := admitAll(t, l.pool, false, func(a *attempt) { a.Observe(guest.Computing) })
		req := loader.Request{Key: "k", MaxWait: time.Second}
		if _, err := l.Load(t.Context(), req); !errors.Is(err, loader.ErrNotStarted) {
			t.Errorf("in a full pool: %v", err)
		}
		for _, a := range computing {
			l.pool.release(a, nil)
		}
		if _, err := l.Load(t.Context(), req); err != nil {
			t.Errorf("in an idle pool: %v", err)
		}
	})
}

func TestMaxInstancesAdmitsThatManyHeavyCalls(t *testing.T) {
	for name, c := range map[string]struct {
		spec Spec
		want int
	}{
		"default":          {Spec{}, 8},
		"explicit":         {Spec{MaxInstances: 40}, 40},
		"explicit, pooled": {Spec{MaxInstances: 40, State: Pooled}, 40},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := openTrusted(t, c.spec)
				p := l.pool
				computing := admitAll(t, p, false, func(a *attempt) { a.Observe(guest.Computing) })
				for _, a := range computing {
					if p.release(a, &loader.Error{Kind: loader.TimedOut, Limit: loader.LimitTimeout}) {
						t.Error("a call that computed within the limit is repeated after its timeout")
					}
				}
				p.density.reduce(1)
				alone := admitAll(t, p, false, func(*attempt) {})
				if buffering := cap(l.bodies.overflow); len(computing) != c.want || len(alone) != c.want || buffering != c.want {
					t.Errorf("%d calls compute, %d run alone and %d buffer large bodies; want %d each", len(computing), len(alone), buffering, c.want)
				}
			})
		})
	}
}

func TestBurstOnOneInstanceIsRepeatedDespiteHighLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := openTrusted(t, Spec{MaxInstances: 256}).pool
		burst := admitAll(t, p, false, func(*attempt) {})[:maxDensity]
		for _, a := range burst {
			a.Observe(guest.Computing)
		}
		if !p.release(burst[0], &loader.Error{Kind: loader.TimedOut, Limit: loader.LimitTimeout}) {
			t.Error("a call that shared its instance's CPU with 63 others is not repeated")
		}
	})
}

func TestIsolatedCallsDoNotGrowThePool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := openTrusted(t, Spec{}).pool
		p.density.reduce(1)
		for range 3 {
			admitAll(t, p, false, func(*attempt) {})
			for _, a := range admitAll(t, p, true, func(*attempt) {}) {
				p.release(a, nil)
			}
		}
		if got, want := len(p.members), defaultHeavyCalls+maxIsolated; got != want {
			t.Errorf("%d instances, want %d", got, want)
		}
	})
}
