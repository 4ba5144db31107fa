package js

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/runtime/loader"
)

func TestCPUOverloadQueuesAndRepeatsCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(&Spec{MaxInstances: 256}, &tally.Tally{}, func(context.Context) (instance, error) { return &trusted{}, nil })
		defer p.close()
		attempts := make([]*attempt, maxComputing+1)
		for i := range attempts {
			attempts[i] = &attempt{pool: p}
			if err := p.acquire(t.Context(), attempts[i]); err != nil {
				t.Fatal(err)
			}
		}
		for _, a := range attempts {
			a.Observe(guest.Computing)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if p.acquire(ctx, &attempt{pool: p}) == nil {
			t.Fatal("a call was admitted during the overload")
		}
		for _, a := range attempts {
			if !p.release(a, &loader.Error{Kind: loader.TimedOut, Limit: loader.LimitTimeout}) {
				t.Error("a call that timed out during the overload is not repeated")
			}
		}
		for _, want := range []int{1, 2, 4, 8, 16, 32, 64, 64} {
			if got := p.density.limit(); got != want {
				t.Errorf("density = %d, want %d", got, want)
			}
			time.Sleep(densityRecovery)
		}
	})
}

func TestQuarantineIsBounded(t *testing.T) {
	q := quarantine{}
	for i := range 2 * maxQuarantined {
		key := []loader.Request{{Key: strconv.Itoa(i)}}
		if q.add(key); !q.contains(key) || len(q) > maxQuarantined {
			t.Fatalf("key %d is contained: %v, size %d", i, q.contains(key), len(q))
		}
	}
}

func TestBufferedBodiesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newBodyLimiter()
		reserve := func(want error) *bodyReservation {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			r := &bodyReservation{limiter: limiter}
			if err := r.Reserve(ctx, sharedBodyBytes); err != want {
				t.Fatalf("error = %v, want %v", err, want)
			}
			return r
		}
		var held []*bodyReservation
		for range 1 + overflowCalls {
			held = append(held, reserve(nil))
		}
		for _, r := range held {
			reserve(context.DeadlineExceeded)
			r.release()
			reserve(nil)
		}
	})
}
