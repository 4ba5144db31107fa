package loadmem

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/internal/sched"
	"github.com/cocache/cocache/runtime/loader"
)

// The tests have a threshold of 160 MiB, and a reserve of 40 MiB.
const (
	mebibyte    = 1 << 20
	testCeiling = 200
)

var errShort = fmt.Errorf("no memory: %w", loader.ErrHostResources)

// stage is a budget in a synctest bubble. Its sizes are in MiB.
type stage struct {
	*Budget
	t         *testing.T
	scheduler *sched.Scheduler
	warned    atomic.Pointer[string]
	lent      atomic.Int64
}

func onStage(t *testing.T, unbacked, lendable int64, test func(*stage)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &stage{Budget: New(160 * mebibyte), t: t, scheduler: sched.New(2)}
		defer s.Close()
		s.SetCeiling(Ceiling{
			Bytes: testCeiling * mebibyte, Unbacked: unbacked * mebibyte, Lendable: lendable * mebibyte, Err: errShort,
			Lend: func(bytes int64) { s.lent.Store(bytes / mebibyte) },
			Warn: func(tenant string, _ int64) { s.warned.Store(&tenant) },
		})
		test(s)
	})
}

func (s *stage) account(tenant string) *sched.Account {
	return s.scheduler.Account(sched.AccountOptions{Tenant: tenant})
}

func mapped(mebibytes int64) Size { return Size{Mapped: mebibytes * mebibyte} }

// instance returns a busy holder, which frees its memory when it is ended or reclaimed.
func (s *stage) instance(tenant string, mebibytes int64) *Holder {
	s.t.Helper()
	var h atomic.Pointer[Holder]
	reclaim := func() bool {
		isIdle := !h.Load().isBusy()
		if isIdle {
			h.Load().Remove()
		}
		return isIdle
	}
	h.Store(s.Add(Options{Account: s.account(tenant), Reclaim: reclaim, End: func(error) { h.Load().Remove() }}))
	h.Load().CountCalls(1)
	if mebibytes > 0 && !h.Load().TryGrow(mapped(mebibytes)) {
		s.t.Fatalf("there is no room for %d MiB", mebibytes)
	}
	return h.Load()
}

// request is a call of Grow.
type request chan error

func (s *stage) ask(h *Holder, mebibytes int64) request {
	r := make(request, 1)
	go func() { r <- h.Grow(s.t.Context(), mapped(mebibytes)) }()
	settle()
	return r
}

// settle lets the budget react, in much less time than patience.
func settle() {
	time.Sleep(5 * shortInterval)
	synctest.Wait()
}

func (s *stage) expectWaiting(r request) {
	s.t.Helper()
	if len(r) > 0 {
		s.t.Fatalf("the request has ended with %v", <-r)
	}
}

func (s *stage) expect(r request, want error) {
	s.t.Helper()
	if len(r) == 0 {
		s.t.Fatalf("the request is waiting; want %v", want)
	}
	if err := <-r; !errors.Is(err, want) {
		s.t.Fatalf("the request has ended with %v, want %v", err, want)
	}
}

func (s *stage) expectEnded(want bool, holders ...*Holder) {
	s.t.Helper()
	for i, h := range holders {
		if (h.Err() != nil) != want {
			s.t.Fatalf("holder %d has the error %v", i, h.Err())
		}
	}
}

func (s *stage) usedMebibytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used() / mebibyte
}

func TestIdleHoldersAreClosedBeforeAnyCallIsEnded(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		older, newer, busy := s.instance("a", 60), s.instance("a", 60), s.instance("a", 40)
		older.CountCalls(-1)
		newer.CountCalls(-1)
		s.expect(s.ask(s.instance("b", 0), 50), nil)
		s.expectEnded(false, busy)
		if used := s.usedMebibytes(); used != 150 {
			t.Errorf("%d MiB are used, want 150 without the older idle holder", used)
		}
	})
}

func TestIdleHoldersMakeUpForGarbageThatIsNotWorthACollection(t *testing.T) {
	onStage(t, 40, 120, func(s *stage) {
		s.instance("idle", 155).CountCalls(-1)
		settle()
		h, buffers := s.instance("a", 0), Size{Heap: mebibyte}
		if !h.TryGrow(buffers) {
			t.Fatal("there is no room")
		}
		h.Shrink(buffers)
		s.expect(s.ask(h, 4), nil)
	})
}

func TestOnlyTheLargestGrowingHolderUsesTheReserve(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		small, middle, large := s.instance("a", 40), s.instance("a", 55), s.instance("a", 65)
		first := s.ask(small, 1)
		s.expectWaiting(first)
		s.expect(s.ask(large, 30), nil)
		s.expectWaiting(first)
		large.Remove()
		settle()
		s.expect(first, nil)
		s.expectEnded(false, small, middle)
	})
}

// The leader may be waiting for a load of another namespace.
func TestALeaderThatStopsGrowingIsReplaced(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		s.expect(s.ask(s.instance("a", 160), 5), nil)
		nested := s.ask(s.instance("a", 0), 5)
		s.expectWaiting(nested)
		time.Sleep(patience)
		s.expect(nested, nil)
	})
}

func TestALeaderThatWaitsInItsPoolIsReplacedAtOnce(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		leader, other := s.instance("a", 100), s.instance("a", 60)
		s.expect(s.ask(leader, 5), nil)
		leader.SetBlocked(true)
		s.expect(s.ask(other, 5), nil)
	})
}

func TestTheLeaderWaitsForRunningHoldersButNotForWaitingOnes(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		leader, larger, smaller := s.instance("a", 70), s.instance("a", 50), s.instance("a", 40)
		time.Sleep(patience)
		growth := s.ask(leader, 60)
		first := s.ask(smaller, 1)
		s.expectWaiting(growth)
		s.expectEnded(false, leader, larger, smaller)

		s.expect(s.ask(larger, 1), errShort)
		s.expect(growth, nil)
		s.expect(first, nil)
	})
}

func TestATenantWithinItsShareTakesFromTheOneThatHoldsTheMost(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		// The largest holder is not that of the largest tenant.
		single := s.instance("single", 70)
		greedy := []*Holder{s.instance("greedy", 35), s.instance("greedy", 30), s.instance("greedy", 25)}
		time.Sleep(patience)
		s.expect(s.ask(greedy[2], 34), nil)
		time.Sleep(patience)

		quiet := s.instance("quiet", 0)
		s.expect(s.ask(quiet, 5), nil)
		more := s.ask(quiet, 30)
		s.expectWaiting(more)
		time.Sleep(patience)
		s.expect(more, nil)
		s.expectEnded(true, greedy[2])
		s.expectEnded(false, single, greedy[0], greedy[1], quiet)
		if tenant := s.warned.Load(); tenant == nil || *tenant != "greedy" {
			t.Errorf("the warning names %v", tenant)
		}
	})
}

func TestASmallLoadKeepsItsShareOfTheBudgetUnderALowerCeiling(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		s.SetLimit(2 * testCeiling * mebibyte)
		for i := range 15 {
			s.instance(fmt.Sprint(i), 1)
		}
		s.instance("greedy", 140)
		s.expect(s.ask(s.instance("quiet", 0), 12), nil) // an equal part of the threshold is 9 MiB
	})
}

func TestASmallRequestWithinTheShareDoesNotWaitForTheLeader(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		s.expect(s.ask(s.instance("greedy", 160), 20), nil)
		s.expect(s.ask(s.instance("quiet", 0), 8), nil)
	})
}

func TestFreedMemoryGoesToTheTenantThatHoldsTheLeast(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		leader, other := s.instance("greedy", 100), s.instance("greedy", 10)
		first, second := s.instance("greedy", 20), s.instance("greedy", 30)
		s.expect(s.ask(leader, 10), nil)
		greedy, modest := s.ask(other, 5), s.ask(s.instance("modest", 0), 40)
		first.Remove()
		settle()
		s.expectWaiting(greedy)
		second.Remove()
		settle()
		s.expect(modest, nil)
		other.Remove()
	})
}

func TestAWaitEnds(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		running, waiting := s.instance("a", 160), s.instance("a", 0)
		r := s.ask(waiting, 60)
		time.Sleep(maxWait - time.Second)
		s.expectWaiting(r)
		time.Sleep(time.Second)
		s.expect(r, errShort)
		s.expectEnded(false, running)
		if waited := waiting.Waited(); waited < maxWait || waited > maxWait+shortInterval {
			t.Errorf("the holder has waited for %v", waited)
		}
	})
}

func TestAWaitingLoadIsRefusedBeforeItTimesOut(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		s.instance("a", 160)
		ctx, cancel := context.WithTimeout(s.t.Context(), 3*time.Second)
		defer cancel()
		account := s.account("a")
		err := account.Run(ctx, []loader.Request{{LeaseEnd: time.Now().Add(time.Minute)}}, time.Second, func(ctx context.Context) error {
			_, _ = s.Claim(ctx, Options{Account: account}, mapped(60)) // like a loader that handles every error
			return nil
		})
		if !errors.Is(err, errShort) || ctx.Err() != nil {
			t.Errorf("the load has ended with %v, and its context with %v", err, ctx.Err())
		}
	})
}

func TestLoans(t *testing.T) {
	onStage(t, 40, 120, func(s *stage) {
		h := s.instance("a", 160)
		for _, step := range []struct{ more, lent int64 }{{0, 0}, {16, 56}, {96, 120}} {
			s.expect(s.ask(h, step.more), nil)
			if got := s.lent.Load(); got != step.lent {
				t.Errorf("%d MiB are lent after %d more, want %d", got, step.more, step.lent)
			}
		}
		s.expect(s.ask(h, 9), errShort)
		time.Sleep(calmTime + 2*idleInterval)
		if got := s.lent.Load(); got != 0 || s.IsTight() {
			t.Errorf("%d MiB are still lent, and IsTight is %v", got, s.IsTight())
		}
	})
}

func TestHoldersBorrowBelowTheThresholdIfThatIsNotBacked(t *testing.T) {
	onStage(t, 100, 100, func(s *stage) {
		h := s.instance("a", 100)
		if h.TryGrow(mapped(1)) {
			t.Fatal("the holder has grown without a loan")
		}
		s.expect(s.ask(h, 20), nil)
		if got := s.lent.Load(); got != 100 {
			t.Errorf("%d MiB are lent", got)
		}
		h.CountCalls(-1)
		time.Sleep(calmTime + 3*idleInterval)
		if s.lent.Load() != 0 || s.usedMebibytes() != 0 {
			t.Errorf("%d MiB are still lent, and the idle holder has %d", s.lent.Load(), s.usedMebibytes())
		}
	})
}

func TestCallsSurviveWhileALoanReplacesMemoryThatWasBacked(t *testing.T) {
	onStage(t, 40, 140, func(s *stage) {
		first, second := s.instance("a", 80), s.instance("b", 70)
		time.Sleep(2 * idleInterval)
		evicted := make(chan struct{})
		defer close(evicted)
		s.mu.Lock()
		ceiling := s.ceiling
		s.mu.Unlock()
		ceiling.Unbacked = 120 * mebibyte
		ceiling.Lend = func(int64) { <-evicted }
		s.SetCeiling(ceiling)
		settle()
		s.expectEnded(false, first, second)
		s.expectWaiting(s.ask(first, 1))
	})
}

func TestALargeUnbackedPartIsBorrowedAsFarAsItIsNeeded(t *testing.T) {
	onStage(t, 190, 190, func(s *stage) {
		h := s.instance("a", 0)
		for _, step := range []struct{ growth, lent int64 }{{20, 62}, {100, 190}} {
			s.expect(s.ask(h, step.growth), nil)
			if got := s.lent.Load(); got != step.lent {
				t.Errorf("%d MiB are lent, want %d", got, step.lent)
			}
		}
	})
}

func TestTheLeaderBorrowsWhatProcessesTookBeforeTheirPause(t *testing.T) {
	onStage(t, 40, 140, func(s *stage) {
		leader, other := s.process("a", 80), s.process("b", 70)
		leader.mebibytes.Store(100)
		other.mebibytes.Store(90)
		time.Sleep(patience / 4)
		leader.mebibytes.Store(120)
		time.Sleep(patience / 4)
		s.expectEnded(false, leader.Holder, other.Holder)
	})
}

func TestOnlyTenantsAboveTheirShareGetNoMoreInstances(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		s.instance("quiet", 10)
		leader, second := s.instance("greedy", 100), s.instance("greedy", 50)
		s.expect(s.ask(leader, 10), nil)
		s.expectWaiting(s.ask(second, 10))
		if !s.ExceededFor(s.account("greedy")) || s.ExceededFor(s.account("quiet")) {
			t.Errorf("exceeded for greedy: %v, for quiet: %v", s.ExceededFor(s.account("greedy")), s.ExceededFor(s.account("quiet")))
		}
	})
}

func TestALoadAndTheOneThatItWaitsForBorrowTogether(t *testing.T) {
	onStage(t, 40, 120, func(s *stage) {
		outer, inner := s.instance("a", 120), s.instance("b", 40)
		growth := s.ask(inner, 80)
		time.Sleep(patience)
		settle()
		s.expect(growth, nil)
		s.expectEnded(false, outer)
	})
}

func TestOnlyTheOperatorAndStoredCodeGetTheExtraMemory(t *testing.T) {
	for _, c := range []struct {
		account   string
		stored    bool
		mebibytes int64
		want      error
	}{
		{account: "operator", mebibytes: 500},
		{account: "operator", mebibytes: 601, want: errShort},
		{account: "tenant", mebibytes: 500, want: errShort},
		{account: "tenant", stored: true, mebibytes: 500},
	} {
		onStage(t, 0, 100, func(s *stage) {
			s.mu.Lock()
			s.ceiling.Extra = 300 * mebibyte
			s.ceiling.IsTenant = func(name string) bool { return name == "tenant" }
			s.mu.Unlock()
			h := s.Add(Options{Account: s.account(c.account), Stored: c.stored})
			h.CountCalls(1)
			var err error
			for size := int64(0); size < c.mebibytes && err == nil; size++ {
				err = h.Grow(s.t.Context(), mapped(1))
			}
			if !errors.Is(err, c.want) {
				t.Errorf("%+v: got %v", c, err)
			}
		})
	}
}

func TestReleasedHeapCountsUntilItIsCollected(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		first, second := s.instance("a", 90), s.instance("a", 0)
		settle()
		if !second.TryGrow(Size{Heap: 30 * mebibyte}) {
			t.Fatal("there is no room")
		}
		second.Remove()
		if used := s.usedMebibytes(); used != 150 {
			t.Errorf("%d MiB are used, want 150", used)
		}
		s.expect(s.ask(first, 60), nil)
		if used := s.usedMebibytes(); used != 150 {
			t.Errorf("%d MiB are used after a collection, want 150", used)
		}
	})
}

// process is a busy holder that is measured.
type process struct {
	*Holder
	mebibytes atomic.Int64
	paused    atomic.Bool
}

func (s *stage) process(tenant string, mebibytes int64) *process {
	p := new(process)
	p.mebibytes.Store(mebibytes)
	o := Options{
		Account: s.account(tenant), Shared: tenant == "",
		Measure: func() int64 { return p.mebibytes.Load() * mebibyte },
		End:     func(error) { p.mebibytes.Store(0) },
	}
	if !o.Shared {
		o.Pause = p.paused.Store
	}
	p.Holder = s.Add(o)
	p.CountCalls(1)
	settle()
	return p
}

func TestAProcessThatGrowsWithoutRoomIsPaused(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		leader, other := s.process("a", 100), s.process("a", 50)
		leader.mebibytes.Store(110)
		other.mebibytes.Store(60)
		time.Sleep(patience / 2)
		if leader.paused.Load() || !other.paused.Load() {
			t.Fatalf("paused: the leader %v, the other %v", leader.paused.Load(), other.paused.Load())
		}
		leader.Remove()
		settle()
		if other.paused.Load() || other.Waited() == 0 {
			t.Errorf("paused: %v, after %v", other.paused.Load(), other.Waited())
		}
	})
}

func TestAboveTheCeilingTheLargestTenantOrSharedProcessLoses(t *testing.T) {
	onStage(t, 0, 0, func(s *stage) {
		shared := []*process{s.process("", 30), s.process("", 30), s.process("", 30)}
		greedy, quiet := s.instance("greedy", 50), s.instance("quiet", 10)
		for _, p := range shared {
			p.mebibytes.Store(48)
		}
		time.Sleep(patience / 2)
		s.expectEnded(true, greedy)

		shared[0].mebibytes.Store(100)
		time.Sleep(patience / 2)
		s.expectEnded(true, shared[0].Holder)
		s.expectEnded(false, quiet, shared[1].Holder, shared[2].Holder)
	})
}

// Each load needs less than the reserve and an equal part of the threshold, and grows at its own random pace.
func TestLoadsThatFitInTurnAllFinish(t *testing.T) {
	for seed := range uint64(20) {
		onStage(t, 0, 0, func(s *stage) {
			var loads sync.WaitGroup
			for i := range uint64(12) {
				random := rand.New(rand.NewPCG(seed, i))
				h := s.instance(fmt.Sprint(i%(1+seed)), 0)
				loads.Go(func() {
					defer h.CountCalls(-1)
					pace := 1 + random.Int64N(int64(5*time.Millisecond))
					for range 44 {
						time.Sleep(time.Duration(random.Int64N(pace)))
						if err := h.Grow(s.t.Context(), mapped(1)); err != nil || s.usedMebibytes() > testCeiling {
							t.Errorf("seed %d: %v, with %d MiB in use", seed, err, s.usedMebibytes())
							return
						}
					}
					s.expectEnded(false, h)
				})
			}
			loads.Wait()
		})
	}
}
