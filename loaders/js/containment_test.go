package js

import (
	"context"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/runtime/loader"
)

func TestCPUOverloadQueuesAndRepeatsCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(&Spec{}, defaultHeavyCalls, &tally.Tally{}, func(context.Context, bool) (instance, error) { return &trusted{}, nil })
		defer p.close()
		attempts := make([]*attempt, defaultHeavyCalls+1)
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

// stallingInstance is an instance that can be marked as not having stopped a call in time.
type stallingInstance struct {
	trusted
	stalled bool
}

func (i *stallingInstance) Ended() bool { return i.stalled }

func TestWhichTimeoutsAreRepeated(t *testing.T) {
	for name, c := range map[string]struct {
		activities, neighbor                      []guest.Activity
		alone, stalled, slowSource, waited, again bool
	}{
		"sleeping":                    {},
		"looping":                     {activities: []guest.Activity{guest.Computing}},
		"stuck in native code":        {activities: []guest.Activity{guest.Computing}, stalled: true},
		"blocked earlier":             {activities: []guest.Activity{guest.Blocked, guest.Computing}, again: true},
		"beside a blocked call":       {neighbor: []guest.Activity{guest.Blocked}, again: true},
		"looping in another's turn":   {activities: []guest.Activity{guest.Computing}, neighbor: []guest.Activity{guest.Blocked}},
		"slow origin, blocked call":   {neighbor: []guest.Activity{guest.Blocked}, slowSource: true},
		"in a stalled worker":         {stalled: true, again: true},
		"waited for body buffers":     {slowSource: true, waited: true},
		"alone in a stalled worker":   {stalled: true, alone: true},
		"slow origin, stalled worker": {stalled: true, slowSource: true},
	} {
		t.Run(name, func(t *testing.T) {
			worker := &stallingInstance{}
			spec := &Spec{Capabilities: capability.Set{Log: slog.New(slog.DiscardHandler)}}
			p := newPool(spec, defaultHeavyCalls, &tally.Tally{}, func(context.Context, bool) (instance, error) { return worker, nil })
			defer p.close()
			acquire := func() *attempt {
				a := &attempt{pool: p}
				if err := p.acquire(t.Context(), a); err != nil {
					t.Fatal(err)
				}
				return a
			}
			a := acquire()
			if !c.alone {
				neighbor := acquire()
				for _, activity := range c.neighbor {
					neighbor.Observe(activity)
				}
				p.release(neighbor, nil)
			}
			for _, activity := range c.activities {
				a.Observe(activity)
			}
			worker.stalled = c.stalled
			a.slowSource.Store(c.slowSource)
			if a.bodies = newBodyLimiter(1).begin(nil); c.waited {
				a.bodies.limiter.waits.Add(1)
			}
			if again := p.release(a, &loader.Error{Kind: loader.TimedOut, Limit: loader.LimitTimeout}); again != c.again {
				t.Errorf("repeated = %v, want %v", again, c.again)
			}
		})
	}
}

func TestTimeoutNamesTheActivity(t *testing.T) {
	fetching := &attempt{}
	fetching.slowSource.Store(true)
	for want, a := range map[string]*attempt{
		"timed out":                 {},
		"timed out while computing": {activity: guest.Computing},
		"timed out while waiting for fetch or ctx.get": fetching,
	} {
		err := a.explainTimeout(&loader.Error{Kind: loader.TimedOut, Limit: loader.LimitTimeout, Message: "timed out"})
		if !strings.HasSuffix(err.Error(), want) {
			t.Errorf("error = %q, want the suffix %q", err, want)
		}
	}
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
		limiter := newBodyLimiter(defaultHeavyCalls)
		reserve := func(want error) *bodyReservation {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			r, neighbor := limiter.begin(nil), limiter.begin(nil)
			if err := r.Reserve(ctx, sharedBodyBytes); err != want {
				t.Fatalf("error = %v, want %v", err, want)
			}
			if waited := want != nil; r.congested() != waited || neighbor.congested() != waited {
				t.Errorf("congested = %v, and %v for a concurrent call; want %v", r.congested(), neighbor.congested(), waited)
			}
			return r
		}
		var held []*bodyReservation
		for range 1 + defaultHeavyCalls {
			held = append(held, reserve(nil))
		}
		for _, r := range held {
			reserve(context.DeadlineExceeded)
			r.release()
			reserve(nil)
		}
	})
}
