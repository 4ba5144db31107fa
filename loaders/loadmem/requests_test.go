package loadmem

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// send begins a request of so many bytes.
func (s *stage) send(tenant string, r *Reservation, bytes int64) request {
	done := make(request, 1)
	go func() { done <- r.Grow(s.t.Context(), Share{s.Budget, tenant}, bytes) }()
	settle()
	return done
}

func TestRequestsOfTheOwnerThatHoldsTheMostWaitAndFail(t *testing.T) {
	onStage(t, func(s *stage) {
		var first, second, third, quiet Reservation
		s.expect(s.send("greedy", &first, 150*mebibyte), nil)
		waiting := s.send("greedy", &second, 20*mebibyte)
		s.expect(s.send("quiet", &quiet, 8*mebibyte), nil)
		s.expect(s.send("greedy", &Reservation{IsUrgent: true}, RequestBytes), nil)
		s.expectWaiting(waiting)
		time.Sleep(maxWait)
		s.expect(waiting, errShort)
		if tenant := s.warned.Load(); tenant == nil || *tenant != "greedy" {
			t.Errorf("the warning names %v", tenant)
		}

		waiting = s.send("greedy", &third, 20*mebibyte)
		first.Release()
		settle()
		s.expect(waiting, nil)
	})
}

func TestAnUrgentRequestWaitsIfItIsLarge(t *testing.T) {
	onStage(t, func(s *stage) {
		s.expect(s.send("a", new(Reservation), 160*mebibyte), nil)
		s.expectWaiting(s.send("a", &Reservation{IsUrgent: true}, 2*urgentBytes))
	})
}

func TestWaitingRequestsCannotUseUpTheReserve(t *testing.T) {
	onStage(t, func(s *stage) {
		s.expect(s.send("greedy", new(Reservation), 160*mebibyte), nil)
		var waiting []request
		for range fewWaiters + 1 {
			waiting = append(waiting, s.send("greedy", new(Reservation), RequestBytes))
		}
		s.expectWaiting(waiting[fewWaiters])
		s.setHost(0, 10)
		s.expectWaiting(waiting[fewWaiters-1])
		s.expect(waiting[fewWaiters], errShort)
		s.expect(s.send("greedy", new(Reservation), RequestBytes), errShort)
		s.expect(s.ask(s.instance("quiet", 0), 10), nil)
	})
}

func TestAFewSmallRequestsPassAboveTheCeiling(t *testing.T) {
	onStage(t, func(s *stage) {
		s.setHost(0, testCeiling+1)
		if s.Level() != Exhausted {
			t.Errorf("the level is %d", s.Level())
		}
		for range freeBytes / RequestBytes {
			s.expect(s.send("a", new(Reservation), RequestBytes), nil)
		}
		s.expectWaiting(s.send("a", new(Reservation), RequestBytes))
	})
}

// expectLimitedBurst sends requests that each take a MiB that they have not declared, a moment after their admission.
func (s *stage) expectLimitedBurst(ctx context.Context) {
	s.t.Helper()
	var requests sync.WaitGroup
	for range 2000 {
		requests.Go(func() {
			if new(Reservation).Grow(ctx, Share{s.Budget, "a"}, RequestBytes) == nil {
				time.Sleep(time.Millisecond)
				s.host.uncounted.Add(1)
			}
		})
	}
	requests.Wait()
	if admitted := s.host.uncounted.Load(); admitted < 150 || admitted > testCeiling {
		s.t.Errorf("%d requests were admitted", admitted)
	}
}

func TestABurstIsAdmittedOnlyAsFastAsItIsMeasured(t *testing.T) {
	onStage(t, func(s *stage) { s.expectLimitedBurst(s.t.Context()) })
}

// slowContext delays a request that has begun to wait, as busy cores do.
type slowContext struct{ context.Context }

func (c slowContext) Done() <-chan struct{} {
	time.Sleep(50 * shortInterval)
	return c.Context.Done()
}

func TestAnAdmittedRequestCountsUntilItHasResumed(t *testing.T) {
	onStage(t, func(s *stage) {
		s.setHost(150, 0)
		s.expectLimitedBurst(slowContext{s.t.Context()})
	})
}

func TestSteadyConcurrencyIsNotSlowedDown(t *testing.T) {
	onStage(t, func(s *stage) {
		s.setHost(150, 0)
		const clients, rounds = 1000, 50
		var all sync.WaitGroup
		var lateWaits atomic.Int64
		for range clients {
			all.Go(func() {
				for round := range rounds {
					var r Reservation
					began := time.Now()
					if err := r.Grow(s.t.Context(), Share{s.Budget, "a"}, RequestBytes); err != nil {
						t.Error(err)
					}
					if round > rounds/2 && time.Since(began) > 0 {
						lateWaits.Add(1)
					}
					time.Sleep(50 * time.Millisecond)
					r.Release()
				}
			})
		}
		all.Wait()
		if lateWaits.Load() > 0 {
			t.Errorf("%d requests have waited long after the start", lateWaits.Load())
		}
	})
}

func TestAQuietOwnerIsForgotten(t *testing.T) {
	onStage(t, func(s *stage) {
		var r Reservation
		s.expect(s.send("a", &r, mebibyte), nil)
		stale := r.of
		r.Release()
		time.Sleep(maxWait + 3*idleInterval)
		s.mu.Lock()
		holders := len(s.holders)
		s.mu.Unlock()
		s.expect(s.send("a", &r, mebibyte), nil)
		if holders != 0 || r.of == stale || s.usedMebibytes() != 1 {
			t.Errorf("%d holders have remained, and %d MiB are used", holders, s.usedMebibytes())
		}
	})
}

// Requests with large cookies, and long commands of the Redis protocol, begin with more than smallPiece.
func TestSteadyConcurrencyOfLargeRequestsIsNotSlowedDown(t *testing.T) {
	onStage(t, func(s *stage) {
		s.setHost(150, 0)
		const clients, rounds = 50, 200
		var all sync.WaitGroup
		var lateWaits atomic.Int64
		for range clients {
			all.Go(func() {
				for round := range rounds {
					var r Reservation
					began := time.Now()
					if err := r.Begin(s.t.Context(), Share{s.Budget, "a"}, 2*smallPiece); err != nil {
						t.Error(err)
					}
					if round > rounds/2 && time.Since(began) > 0 {
						lateWaits.Add(1)
					}
					time.Sleep(time.Millisecond)
					r.Release()
				}
			})
		}
		all.Wait()
		if lateWaits.Load() > 0 {
			t.Errorf("%d requests have waited long after the start", lateWaits.Load())
		}
	})
}

func TestARequestThatCannotFitEvictsNothing(t *testing.T) {
	onStage(t, func(s *stage) {
		s.setHost(100, 50)
		hopeless := s.send("a", new(Reservation), 160*mebibyte)
		time.Sleep(patience)
		s.expect(hopeless, errShort)
		if cached := s.host.cached.Load(); cached != 100 {
			t.Errorf("%d MiB are cached", cached)
		}
	})
}

// Each body fits alone, and arrives in pieces like an MSET.
func TestBodiesThatWaitForEachOtherDoNotAllFail(t *testing.T) {
	onStage(t, func(s *stage) {
		var all sync.WaitGroup
		var complete atomic.Int64
		began := time.Now()
		for range 3 {
			all.Go(func() {
				var r Reservation
				defer r.Release()
				for range 75 {
					if r.Grow(s.t.Context(), Share{s.Budget, "a"}, mebibyte) != nil {
						return
					}
					time.Sleep(time.Millisecond)
				}
				complete.Add(1)
			})
		}
		all.Wait()
		if took := time.Since(began); complete.Load() != 2 || took > 2*patience {
			t.Errorf("%d bodies were complete after %v", complete.Load(), took)
		}
	})
}
