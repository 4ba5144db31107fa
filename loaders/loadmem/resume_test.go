package loadmem

import (
	"sync/atomic"
	"testing"
	"time"
)

// grow makes the process stop itself at a new size, as a worker does.
func (p *process) grow(mebibytes int64) {
	p.mebibytes.Store(mebibytes)
	p.paused.Store(true)
	p.Resume()
}

func TestAStoppedProcessIsResumedWhenItHasRoom(t *testing.T) {
	onStage(t, func(s *stage) {
		leader, other := s.process("a", 100), s.process("a", 40)
		if other.grow(50); other.paused.Load() {
			t.Fatal("a process with room waits for the monitor")
		}
		leader.grow(110)
		other.grow(60)
		settle()
		if leader.paused.Load() || !other.paused.Load() {
			t.Fatalf("paused: the leader %v, the other %v", leader.paused.Load(), other.paused.Load())
		}
		leader.Remove()
		settle()
		if other.paused.Load() {
			t.Error("the process stays paused although there is room")
		}
	})
}

func TestAStoppedProcessLearnsWhenItsWaitBegan(t *testing.T) {
	onStage(t, func(s *stage) {
		leader, other := s.process("a", 100), s.process("a", 40)
		if _, waits := other.Resume(); waits {
			t.Error("a process with room waits")
		}
		leader.grow(110)
		began := time.Now()
		other.grow(60)
		settle()
		if since, waits := other.Resume(); !waits || !since.Equal(began) || other.Waited() != time.Since(began) {
			t.Errorf("it waits: %v, since %v, for %v; want since %v", waits, since, other.Waited(), began)
		}
	})
}

func TestAboveTheCeilingAStoppedSharedProcessAwaitsADecision(t *testing.T) {
	for name, c := range map[string]struct {
		neighbor, size int64
		isEnded        bool
	}{
		"its neighbor is larger": {neighbor: 120, size: 90},
		"it is the largest":      {neighbor: 20, size: 190, isEnded: true},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage) {
				neighbor, shared := s.instance("a", c.neighbor), new(process)
				var wasDecided atomic.Bool
				shared.Holder = s.Add(Options{
					Shared: true, End: func(error) {}, Measure: func() int64 { return shared.mebibytes.Load() * mebibyte },
					Pause: func(paused bool) {
						wasDecided.Store(neighbor.Err() != nil)
						shared.paused.Store(paused)
					},
				})
				shared.CountCalls(1)
				settle()
				shared.grow(c.size)
				settle()
				s.expectEnded(c.isEnded, shared.Holder)
				if shared.paused.Load() != c.isEnded || wasDecided.Load() == c.isEnded {
					t.Errorf("paused: %v, resumed after its neighbor was ended: %v", shared.paused.Load(), wasDecided.Load())
				}
			})
		})
	}
}

func TestAProcessDoesNotAskAgainForWhatWasClaimed(t *testing.T) {
	onStage(t, func(s *stage) {
		s.process("greedy", 170)
		started := new(process)
		started.Holder = s.Add(Options{
			Account: s.account("quiet"), Claimed: 20 * mebibyte,
			Measure: func() int64 { return started.mebibytes.Load() * mebibyte }, Pause: started.paused.Store,
		})
		started.mebibytes.Store(20)
		started.Measure()
		started.CountCalls(1)
		if settle(); started.paused.Load() {
			t.Error("it waits for what it has claimed")
		}
	})
}

func TestASharedProcessStaysStoppedUntilCachedValuesHaveGivenWay(t *testing.T) {
	onStage(t, func(s *stage) {
		shared := new(process)
		shared.Holder = s.Add(Options{
			Shared: true, End: func(error) {}, Measure: func() int64 { return shared.mebibytes.Load() * mebibyte }, Pause: shared.paused.Store,
		})
		shared.CountCalls(1)
		s.host.isStuck.Store(true)
		s.setHost(150, 0)
		shared.grow(60)
		if settle(); !shared.paused.Load() {
			t.Fatal("it grows above the ceiling")
		}
		if time.Sleep(patience); shared.paused.Load() {
			t.Fatal("its tenants wait without end")
		}
		shared.grow(60)
		shared.CountCalls(-1)
		if settle(); shared.paused.Load() {
			t.Fatal("it cannot close, although its calls have left")
		}
		shared.CountCalls(1)
		shared.grow(61)
		s.host.isStuck.Store(false)
		if settle(); shared.paused.Load() {
			t.Error("it stays stopped below the ceiling")
		}
		s.expectEnded(false, shared.Holder)
	})
}
