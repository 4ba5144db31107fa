package js

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/loaders/js/worker"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/loaders/sched"
)

const (
	// maxSharedCalls is the number of calls at which further ones go to another shared worker.
	// One namespace cannot reach it alone.
	maxSharedCalls = 2 * maxDensity
	// maxCompilations is how many scripts a shared worker compiles at once.
	maxCompilations = 2
	// maxSharedSource is the size of the largest script that shares a worker. A compilation
	// cannot be interrupted, and takes about a hundred times the script's size in memory.
	maxSharedSource = 256 << 10
	// sharedMemoryWait is how long a script waits for the memory of a new shared worker. That is enough to take it
	// from a tenant above its share.
	sharedMemoryWait = 2 * time.Second
)

// errNoSharedMemory sends a script to a dedicated worker, whose memory counts for its tenant. In the queue for a
// shared one, a quiet tenant has no priority over greedy ones, which can end each new worker before its turn.
var errNoSharedMemory = errors.New("there is no memory for a shared worker")

// footprint estimates the memory that a script holds in a worker between calls.
func footprint(s *Spec) int64 {
	bytes := 48<<10 + 24*int64(len(s.Source))
	if s.State == Pooled {
		bytes += 256 << 10
	}
	return bytes
}

// class is what the scripts in a shared worker have in common. It is zero for a dedicated worker.
type class struct {
	maxMemory int64
	group     int // see conduct
}

// supervised is a worker with its seats. It ends with its last seat.
type supervised struct {
	*worker.Process
	class     class
	compiling chan struct{} // one element per compilation
	memory    *loadmem.Holder
	cpu       *sched.Process // nil in a shared worker; may be nil
	scale     child.Scale
	calls     atomic.Int64 // including compilations
	finished  atomic.Int64 // likewise
	lastUsed  atomic.Int64 // on Supervisor.clock
	yields    atomic.Bool  // it gets no further calls, so that another namespace can have its memory

	seats     []*seat // guarded by Supervisor.mu
	footprint int64   // guarded by Supervisor.mu; of the seats
}

// seat is one namespace's script in a worker. A dedicated worker has a single seat.
type seat struct {
	*worker.Script // nil until it is compiled
	supervisor     *Supervisor
	worker         *supervised
	owner          *Spec
	cpu            *sched.Process // may be nil
	footprint      int64
	retire         atomic.Pointer[func()] // closes the seat if it is idle
}

func (s *seat) Ended() bool   { return s.worker.Ended() }
func (s *seat) Crashed() bool { return s.worker.Crashed() }

// Close frees the script, or ends the worker if it has no other.
func (s *seat) Close() {
	sup, w := s.supervisor, s.worker
	sup.mu.Lock()
	w.seats = slices.DeleteFunc(w.seats, func(other *seat) bool { return other == s })
	w.footprint -= s.footprint
	last := len(w.seats) == 0
	if last {
		sup.workers = slices.DeleteFunc(sup.workers, func(other *supervised) bool { return other == w })
	}
	sup.mu.Unlock()
	switch {
	case last:
		w.close()
	case s.Script != nil:
		s.Unload()
	}
}

// countCalls records that calls have begun or ended. Like crowded, it accepts a nil seat, which
// stands for a trusted script.
func (s *seat) countCalls(delta int64) {
	if s != nil {
		s.worker.calls.Add(delta)
		s.worker.finished.Add(max(-delta, 0))
		s.worker.lastUsed.Store(s.supervisor.clock.Add(1))
		s.worker.memory.CountCalls(delta)
	}
}

func (s *seat) crowded() bool { return s != nil && s.worker.calls.Load() >= maxSharedCalls }

func (s *seat) grown() bool { return s != nil && s.worker.Grown() }

func (s *seat) yields() bool { return s != nil && s.worker.yields.Load() }

// holder returns the memory of the seat's worker, or nil.
func (s *seat) holder() *loadmem.Holder {
	if s == nil {
		return nil
	}
	return s.worker.memory
}

// endedForMemory returns the error of the calls in a dedicated worker that was ended for lack of memory, or nil.
// Those of a shared worker run again in dedicated ones, which shows whose memory it was.
func (s *seat) endedForMemory() error {
	if s == nil || s.worker.class != (class{}) {
		return nil
	}
	return s.worker.memory.Err()
}

// memoryBytes is the seat's part of the worker's resident memory.
func (s *seat) memoryBytes() int64 {
	s.supervisor.mu.Lock()
	seats := max(len(s.worker.seats), 1)
	s.supervisor.mu.Unlock()
	return s.worker.scale.Weigh([]int{s.worker.PID()}) / int64(seats)
}

// place compiles a script in a worker: a shared one if spec.Sharing is set, otherwise a new one.
func (s *Supervisor) place(ctx context.Context, owner *Spec, spec *worker.Spec) (*seat, error) {
	for {
		st := &seat{supervisor: s, owner: owner}
		var err error
		if spec.Sharing != nil {
			st.footprint = spec.Sharing.Footprint
			err = s.share(ctx, st)
		} else {
			err = s.seatInNewWorker(ctx, ctx, st, class{})
		}
		if err != nil {
			return nil, err
		}
		if spec.Sharing != nil {
			st.cpu = owner.CPU.Lane()
		} else {
			st.cpu = st.worker.cpu
		}
		err = st.compile(ctx, spec)
		if ended := st.endedForMemory(); ended != nil {
			err = ended
		}
		if st.countCalls(-1); err != nil {
			st.Close()
			return nil, err
		}
		if st.Script != nil {
			return st, nil
		}
		st.Close()
		if st.worker.memory.Err() != nil {
			return nil, errNoSharedMemory
		}
	}
}

// compile leaves s.Script nil if a shared worker ended while the script waited for its turn.
func (s *seat) compile(ctx context.Context, spec *worker.Spec) (err error) {
	w := s.worker
	select {
	case w.compiling <- struct{}{}:
		defer func() { <-w.compiling }()
	default:
		select {
		case w.compiling <- struct{}{}:
			defer func() { <-w.compiling }()
		case <-ctx.Done():
			return ctx.Err()
		}
		if w.Ended() {
			return nil
		}
	}
	s.Script, err = w.Add(ctx, spec)
	return err
}

// share finds a shared worker for a seat, and starts one if all are full.
func (s *Supervisor) share(ctx context.Context, st *seat) error {
	group, _ := s.conduct.placement(st.owner.Capabilities.Namespace)
	c := class{st.owner.MaxMemory, group}
	if s.seatInRunningWorker(st, c) {
		return nil
	}
	memoryWait, cancel := context.WithTimeout(ctx, sharedMemoryWait) // it includes the waits of earlier scripts
	defer cancel()
	unlock, err := s.growing.Lock(ctx, fmt.Sprint(c))
	if err != nil {
		return ctx.Err()
	}
	defer unlock()
	if s.seatInRunningWorker(st, c) { // which the previous holder has started
		return nil
	}
	return s.seatInNewWorker(ctx, memoryWait, st, c)
}

// seatInRunningWorker takes the oldest worker with room, so that the others can become empty.
func (s *Supervisor) seatInRunningWorker(st *seat, c class) bool {
	constrained := s.constrained()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.workers {
		fits := w.class == c && !w.Ended() && w.footprint+st.footprint <= worker.MaxFootprint
		if fits && (constrained || w.calls.Load() < maxSharedCalls) &&
			!slices.ContainsFunc(w.seats, func(other *seat) bool { return other.owner == st.owner }) {
			w.add(st)
			return true
		}
	}
	return false
}

// seatInNewWorker waits for memory until memoryWait ends, which is derived from ctx.
func (s *Supervisor) seatInNewWorker(ctx, memoryWait context.Context, st *seat, c class) error {
	options := loadmem.Options{Account: st.owner.CPU, Shared: c != class{}}
	claim, err := s.memory.Claim(memoryWait, options, loadmem.Size{Mapped: worker.InitialMemory})
	if err != nil && options.Shared && ctx.Err() == nil {
		return errNoSharedMemory
	}
	if err != nil {
		return err
	}
	p, err := s.start(ctx, st.owner.Worker)
	if err != nil {
		claim.Remove()
		return err
	}
	w := &supervised{Process: p, class: c, compiling: make(chan struct{}, maxCompilations)}
	options.Measure, options.Claimed = w.countedMemory, worker.InitialMemory
	options.Reclaim = func() bool { return s.retireSeats(w) }
	options.End = func(error) {
		w.close()
		s.retireSeats(w)
	}
	options.Pause = func(paused bool) {
		p.EndStop() // if it stays paused, that counts as its holder's wait
		if w.cpu != nil {
			sched.Hold(w.cpu, paused)
		} else if !paused {
			p.Continue()
		}
	}
	if !options.Shared {
		w.cpu = p.Watch(st.owner.CPU)
		if s.memory.Level() >= loadmem.Short { // or a burst of new workers could starve the goroutine that measures them
			sched.Demote(w.cpu)
		}
		options.Yield = func() { w.yields.Store(true) }
	}
	w.memory = s.memory.Add(options)
	claim.Remove()
	w.memory.Measure()
	if w.memory != nil {
		p.OnGrowth(func() {
			if since, waits := w.memory.Resume(); waits {
				p.EndStopAt(since) // from then on, the time counts as the holder's wait
			}
		})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.workers = append(s.workers, w)
	w.add(st)
	return nil
}

// add requires Supervisor.mu. The seat's compilation counts as a call.
func (w *supervised) add(st *seat) {
	w.seats, w.footprint, st.worker = append(w.seats, st), w.footprint+st.footprint, w
	st.countCalls(1)
}

// countedMemory is at least what a small script needs, until the worker has compiled its script and finished a call.
// A burst would otherwise start more workers than can finish, and all of them would be paused halfway.
func (w *supervised) countedMemory() int64 {
	least := int64(minWorkerMemory)
	if w.finished.Load() < 2 {
		least = worker.InitialMemory
	}
	return max(child.PrivateMemory(w.PID()), least) + w.HostBytes()
}

// close ends the worker. Its memory counts until it is gone.
func (w *supervised) close() {
	w.Close()
	w.memory.Remove()
}

// retireSeats closes a worker's idle seats, and reports whether it has no others.
func (s *Supervisor) retireSeats(w *supervised) bool {
	s.mu.Lock()
	seats := slices.Clone(w.seats)
	s.mu.Unlock()
	for _, st := range seats {
		if retire := st.retire.Load(); retire != nil {
			(*retire)()
		}
	}
	return w.calls.Load() == 0
}
