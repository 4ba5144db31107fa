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

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/sched"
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
	host      *fakeHost
}

// fakeHost has sizes in MiB. Its cached values have no floor.
type fakeHost struct {
	cached, uncounted atomic.Int64
	isStuck           atomic.Bool // it evicts nothing
}

func (h *fakeHost) Measure(Size) Usage {
	cached := h.cached.Load() * mebibyte
	needed := cached + h.uncounted.Load()*mebibyte
	return Usage{Runtime: needed, Needed: needed, Evictable: cached}
}

func (h *fakeHost) Fit(room, _ int64, _ bool) {
	if !h.isStuck.Load() {
		h.cached.Store(max(min(h.cached.Load(), room/mebibyte-h.uncounted.Load()), 0))
	}
}

func onStage(t *testing.T, test func(*stage)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &stage{Budget: New(160 * mebibyte), t: t, scheduler: sched.New(2), host: new(fakeHost)}
		defer s.Close()
		s.SetCeiling(Ceiling{
			Bytes: testCeiling * mebibyte, Reserve: 40 * mebibyte, Host: s.host, Err: errShort,
			Warn: func(tenant string, _ int64) { s.warned.Store(&tenant) },
		})
		test(s)
	})
}

// setHost returns when the host's new sizes have been measured.
func (s *stage) setHost(cached, uncounted int64) {
	s.host.cached.Store(cached)
	s.host.uncounted.Store(uncounted)
	time.Sleep(shortInterval)
	wait.Notify(s.review)
	settle()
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
	onStage(t, func(s *stage) {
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

func TestCachedValuesGiveWayBeforeIdleHolders(t *testing.T) {
	onStage(t, func(s *stage) {
		s.instance("idle", 40).CountCalls(-1)
		s.setHost(100, 20)
		h := s.instance("a", 0)
		s.expect(s.ask(h, 70), nil)
		time.Sleep(3 * idleInterval)
		if cached, used := s.host.cached.Load(), s.usedMebibytes(); cached != 30 || used != 160 {
			t.Errorf("%d MiB are cached and %d used, want 30 and 160 with the idle holder", cached, used)
		}
		s.expect(s.ask(h, 60), nil)
		time.Sleep(idleInterval) // the last measurement may precede the eviction
		if used := s.usedMebibytes(); used > 160 {
			t.Errorf("%d MiB are used, so the idle holder is still open", used)
		}
	})
}

func TestWorkWaitsForTheEvictionOfCachedValues(t *testing.T) {
	onStage(t, func(s *stage) {
		s.host.isStuck.Store(true)
		running := s.instance("a", 30)
		s.setHost(130, 0)
		growth := s.ask(s.instance("b", 0), 100)
		time.Sleep(2 * patience)
		s.expectWaiting(growth)
		s.expectEnded(false, running)
		s.host.isStuck.Store(false)
		settle()
		s.expect(growth, nil)
	})
}

func TestOnlyAStrictLimitClosesWhatWasJustUsed(t *testing.T) {
	for isStrict, want := range map[bool]int64{true: 0, false: 20} {
		onStage(t, func(s *stage) {
			s.SetLimit(10*mebibyte, isStrict)
			s.instance("a", 20).CountCalls(-1)
			s.setHost(0, 0)
			atOnce := s.usedMebibytes()
			time.Sleep(4 * idleInterval)
			if later := s.usedMebibytes(); atOnce != want || later != 0 {
				t.Errorf("strict: %t; %d MiB are used at once, and %d later", isStrict, atOnce, later)
			}
		})
	}
}

func TestAPluginTakesRoomButIsNeverEnded(t *testing.T) {
	onStage(t, func(s *stage) {
		plugin := s.Add(Options{Plugin: true, Measure: func() int64 { return 150 * mebibyte }})
		s.setHost(100, 0)
		if cached := s.host.cached.Load(); cached != 10 || s.Exceeded() {
			t.Errorf("%d MiB are cached, and Exceeded is %t", cached, s.Exceeded())
		}
		hopeless := s.ask(s.instance("a", 0), 51)
		time.Sleep(patience)
		s.expect(hopeless, errShort)
		s.expectEnded(false, plugin)
	})
}

func TestSmallWorkersTakeTurns(t *testing.T) {
	onStage(t, func(s *stage) {
		s.setHost(0, 160)
		var workers []*Holder
		yielded := make(chan int, 4)
		for i := range 4 {
			h := s.Add(Options{Account: s.account(fmt.Sprint(i)), End: func(error) {}, Yield: func() { yielded <- i }})
			h.CountCalls(1)
			growth := s.ask(h, 10)
			time.Sleep(patience)
			s.expect(growth, nil)
			workers = append(workers, h)
		}
		next := s.ask(s.instance("next", 0), 10)
		time.Sleep(3 * patience)
		s.expectEnded(false, workers...)
		if len(yielded) != 1 || <-yielded != 0 {
			t.Fatal("the oldest worker is not the only one that yields")
		}
		workers[0].Remove()
		settle()
		s.expect(next, nil)
	})
}

func TestOnlyTheLargestGrowingHolderUsesTheReserve(t *testing.T) {
	onStage(t, func(s *stage) {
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

func TestOnlyLargeHoldersLeaveTheMargin(t *testing.T) {
	onStage(t, func(s *stage) {
		s.mu.Lock()
		s.ceiling.Margin = 20 * mebibyte
		s.mu.Unlock()
		leader, large := s.instance("a", 80), s.instance("a", 60)
		s.expect(s.ask(leader, 1), nil)
		s.expectWaiting(s.ask(large, 1))
		s.expect(s.ask(s.instance("a", 0), 5), nil)
		s.expect(s.ask(leader, 54), nil)
		s.expectEnded(false, large)
	})
}

// The leader may be waiting for a load of another namespace.
func TestALeaderThatStopsGrowingIsReplaced(t *testing.T) {
	onStage(t, func(s *stage) {
		s.expect(s.ask(s.instance("a", 160), 5), nil)
		nested := s.ask(s.instance("a", 0), 5)
		s.expectWaiting(nested)
		time.Sleep(patience)
		s.expect(nested, nil)
	})
}

func TestALeaderThatWaitsInItsPoolIsReplacedAtOnce(t *testing.T) {
	onStage(t, func(s *stage) {
		leader, other := s.instance("a", 100), s.instance("a", 60)
		s.expect(s.ask(leader, 5), nil)
		leader.SetBlocked(true)
		s.expect(s.ask(other, 5), nil)
	})
}

func TestTheLeaderWaitsForRunningHoldersButNotForWaitingOnes(t *testing.T) {
	onStage(t, func(s *stage) {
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
	onStage(t, func(s *stage) {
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

func TestASmallLoadIsAlwaysWithinItsShare(t *testing.T) {
	onStage(t, func(s *stage) {
		for i := range 15 {
			s.instance(fmt.Sprint(i), 1)
		}
		s.instance("greedy", 140)
		s.expect(s.ask(s.instance("quiet", 0), 12), nil) // an equal part of the threshold is 9 MiB
	})
}

func TestASmallRequestWithinTheShareDoesNotWaitForTheLeader(t *testing.T) {
	onStage(t, func(s *stage) {
		s.expect(s.ask(s.instance("greedy", 160), 20), nil)
		s.expect(s.ask(s.instance("quiet", 0), 8), nil)
	})
}

func TestFreedMemoryGoesToTheTenantThatHoldsTheLeast(t *testing.T) {
	onStage(t, func(s *stage) {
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

func TestASingleSmallLoadPassesATenantWithMany(t *testing.T) {
	onStage(t, func(s *stage) {
		leader, finishing := s.instance("large", 145), s.instance("large", 10)
		s.expect(s.ask(leader, 45), nil)
		var greedy []request
		for range 3 {
			greedy = append(greedy, s.ask(s.instance("greedy", 0), 8))
		}
		quiet := s.ask(s.instance("quiet", 0), 10)
		finishing.Remove()
		settle()
		s.expect(quiet, nil)
		s.expectWaiting(greedy[0])
	})
}

func TestASmallLoadThatIsRunningIsEndedLast(t *testing.T) {
	onStage(t, func(s *stage) {
		quiet, greedy := s.instance("quiet", 12), s.instance("greedy", 8)
		s.setHost(0, 178)
		grows, begins := s.ask(greedy, 8), s.ask(s.instance("new", 0), 8)
		time.Sleep(patience)
		settle()
		s.expectEnded(false, quiet)
		s.expect(grows, errShort)
		s.expect(begins, nil)
	})
}

func TestATinyLoadThatWaitsOutlastsLargerOnesThatRun(t *testing.T) {
	onStage(t, func(s *stage) {
		quiet, larger := s.instance("quiet", 1), s.instance("greedy", 12)
		s.setHost(0, 187)
		grows := s.ask(quiet, 1)
		s.setHost(0, 192)
		time.Sleep(patience)
		settle()
		s.expect(grows, nil)
		s.expectEnded(true, larger)
	})
}

func TestTheLeaderWaitsForTheHostToCloseModules(t *testing.T) {
	for uncounted, want := range map[int64]error{100: nil, 152: errShort} {
		onStage(t, func(s *stage) {
			leader := s.instance("a", 50)
			s.setHost(0, 145)
			grows := s.ask(leader, 10)
			s.setHost(0, 152) // above the ceiling
			s.expectWaiting(grows)
			s.setHost(0, uncounted)
			time.Sleep(patience)
			settle()
			s.expect(grows, want)
		})
	}
}

func TestALeaderThatNeverWaitsIsSparedOnlyOnce(t *testing.T) {
	onStage(t, func(s *stage) {
		leader := s.instance("greedy", 150)
		s.expect(s.ask(leader, 42), nil)
		quiet := s.ask(s.instance("quiet", 0), 10)
		for range 5 {
			time.Sleep(patience / 2)
			leader.TryGrow(Size{Mapped: 1 << 16})
		}
		settle()
		s.expect(quiet, nil)
	})
}

func TestAWaitEnds(t *testing.T) {
	onStage(t, func(s *stage) {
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
	onStage(t, func(s *stage) {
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

func TestOnlyTenantsAboveTheirShareGetNoMoreInstances(t *testing.T) {
	onStage(t, func(s *stage) {
		s.instance("quiet", 10)
		leader, second := s.instance("greedy", 100), s.instance("greedy", 50)
		s.expect(s.ask(leader, 10), nil)
		s.expectWaiting(s.ask(second, 10))
		if !s.ExceededFor(s.account("greedy")) || s.ExceededFor(s.account("quiet")) {
			t.Errorf("exceeded for greedy: %v, for quiet: %v", s.ExceededFor(s.account("greedy")), s.ExceededFor(s.account("quiet")))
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
	p.Measure() // the monitor may just have measured, and would then miss this size
	settle()
	return p
}

func TestAProcessThatGrowsWithoutRoomIsPaused(t *testing.T) {
	onStage(t, func(s *stage) {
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
	onStage(t, func(s *stage) {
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
		onStage(t, func(s *stage) {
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
