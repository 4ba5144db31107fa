package js

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// idleTime is how long a worker is kept without a call.
	idleTime = time.Minute
	// defaultHeavyCalls is how many heavy calls may run at once unless MaxInstances is set higher.
	// A call is heavy if it computes for long, needs an instance to itself, or exceeds the shared
	// response buffers. Starting more would only make all of them miss their timeout.
	defaultHeavyCalls = 8
	// maxIsolated is how many further instances may each run a single suspect call.
	maxIsolated = 4
	// computingPerInstance is the number of long computations at which new calls go to another instance.
	computingPerInstance = 2
)

// pool assigns one namespace's calls to instances. It fills the oldest instance first, so that
// the others become idle and are closed when the demand falls. An instance is a seat in a
// shared or a dedicated worker, or the script in this process.
type pool struct {
	spec    *Spec
	heavy   int // limits both the long computations and the instances for ordinary calls
	tally   *tally.Tally
	start   startFunc
	closing sync.WaitGroup // instances that are being closed

	restartWarning notice.Notice

	mu         sync.Mutex // guards the following fields and those of the members
	members    []*member
	queue      []*attempt
	starting   bool // an attempt is starting an instance
	closed     bool
	overloads  int // increases whenever more calls compute than the pool or one instance should run
	density    density
	quarantine quarantine
	crashes    crashes
}

// startFunc starts an instance, in a shared worker if shared is set.
type startFunc func(ctx context.Context, shared bool) (instance, error)

// member is an instance in a pool.
type member struct {
	instance
	calls      int                    // running now
	assigned   int                    // since it started
	activities [guest.Blocked + 1]int // the number of calls with each
	blocks     int                    // how often a call was reported as blocked
	isolated   bool                   // its one call must stay alone
	idle       *time.Timer
	seat       *seat // the instance, unless it is a trusted script

	endedBy *loader.Error // the limit that a call exceeded when the instance ended, or nil

	shared      bool
	interrupted bool            // the shared worker's exit cut off a call
	evicted     context.Context // ends when its calls must leave the shared worker
	evict       context.CancelFunc
}

func newPool(s *Spec, heavy int, counts *tally.Tally, start startFunc) *pool {
	return &pool{spec: s, heavy: heavy, tally: counts, start: start, quarantine: quarantine{}}
}

// acquire waits until an instance can take the attempt, and sets a.member.
func (p *pool) acquire(ctx context.Context, a *attempt) error {
	a.admitted = make(chan struct{})
	p.mu.Lock()
	a.isolated = a.isolated || a.fullHeap || p.quarantine.contains(a.requests)
	p.queue = append(p.queue, a)
	p.dispatch()
	hasMember := a.member != nil
	p.mu.Unlock()
	if hasMember {
		return nil
	}
	var waited <-chan time.Time
	if len(a.requests) == 1 && a.requests[0].MaxWait > 0 {
		waited = time.After(a.requests[0].MaxWait)
	}
	select {
	case <-a.admitted:
	case <-waited:
		if p.dequeue(a) {
			return loader.ErrNotStarted
		}
	case <-ctx.Done():
		if p.dequeue(a) {
			return ctx.Err()
		}
	}
	if a.member != nil {
		return nil
	}
	return p.grow(ctx, a)
}

// dequeue returns false if the attempt has been admitted already.
func (p *pool) dequeue(a *attempt) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.queue, a)
	if i >= 0 {
		p.queue = slices.Delete(p.queue, i, i+1)
	}
	return i >= 0
}

// dispatch removes dead instances and admits queued attempts, oldest first. The caller holds mu.
func (p *pool) dispatch() {
	sharing := p.sharing()
	p.removeIdle(func(m *member) bool { return p.closed || m.Ended() || m.seat.yields() || m.shared && !sharing })
	p.queue = slices.DeleteFunc(p.queue, func(a *attempt) bool {
		a.shared = sharing && !a.dedicated && !a.isolated
		return p.admit(a)
	})
	if sharing && len(p.queue) == 0 { // a dedicated worker was needed only to repeat some calls
		p.removeIdle(func(m *member) bool { return !m.shared })
	}
}

// admit assigns an attempt to an instance or lets it start one. It returns false if the
// attempt has to wait.
func (p *pool) admit(a *attempt) bool {
	peers := 0 // instances of the kind that the attempt needs
	for _, m := range p.members {
		if m.isolated == a.isolated && m.shared == a.shared {
			peers++
		}
	}
	if a.isolated && peers >= maxIsolated || !a.isolated && p.computing() >= p.heavy {
		return false
	}
	mayGrow := peers < p.heavy && (peers == 0 || !p.spec.Supervisor.constrained())
	switch m := p.choose(a, mayGrow); {
	case m != nil:
		p.assign(a, m)
	case p.starting, !mayGrow:
		return false
	default:
		p.starting = true
		if a.fullHeap && len(p.members) >= p.heavy+maxIsolated { // those that it cannot use make room
			p.removeIdle(func(m *member) bool { return m.seat.grown() })
		}
	}
	close(a.admitted)
	return true
}

// choose returns the oldest instance with room, or for an isolated attempt the newest idle one.
// An instance that was started for an isolated call takes no ordinary ones beyond the pool's limit,
// or else each isolated call would add an instance. A shared worker that other namespaces have
// filled is chosen only if the pool cannot grow, because their calls do not wake this pool's queue.
func (p *pool) choose(a *attempt, mayGrow bool) (chosen *member) {
	full := 0
	for _, m := range p.members {
		switch {
		case m.Ended() || m.seat.yields() || m.isolated || m.shared != a.shared:
		case a.fullHeap && m.seat.grown():
		case a.isolated:
			if m.calls == 0 {
				chosen = m
			}
		case m.calls < p.density.limit() && !p.busy(m) && (!mayGrow || !m.seat.crowded()):
			return m
		default:
			if full++; full == p.heavy {
				return nil
			}
		}
	}
	return chosen
}

// busy reports whether a new call would have to wait for the instance's CPU.
func (p *pool) busy(m *member) bool {
	if p.spec.State == Pooled {
		return m.activities[guest.Waiting] < m.calls
	}
	return m.activities[guest.Computing] >= computingPerInstance
}

func (p *pool) computing() (calls int) {
	for _, m := range p.members {
		if !m.isolated {
			calls += m.activities[guest.Computing]
		}
	}
	return calls
}

func (p *pool) assign(a *attempt, m *member) {
	a.member = m
	a.overload = p.overloads
	a.blocks = m.blocks
	m.isolated = a.isolated
	if m.assigned++; m.calls == 0 {
		a.soleCall = m.assigned
	}
	m.calls++
	m.activities[a.activity]++
	m.seat.countCalls(1)
}

// grow starts an instance and assigns the attempt to it.
func (p *pool) grow(ctx context.Context, a *attempt) error {
	m := &member{shared: a.shared}
	err := p.backOff(ctx)
	if err == nil {
		err = a.awaitShare(ctx)
	}
	if err == nil {
		m.instance, err = p.start(ctx, m.shared)
	}
	if errors.Is(err, errNoSharedMemory) {
		p.dedicateQueue()
		m.shared = false
		m.instance, err = p.start(ctx, false)
	} else if m.shared && errors.Is(err, guest.ErrDisplaced) { // a dedicated worker shows whose fault it was
		p.suspect()
		m.shared = false
		if m.instance, err = p.start(ctx, false); err != nil && ctx.Err() == nil && !errors.Is(err, loader.ErrHostResources) {
			p.exclude(failureTerm, "it could not be compiled")
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.dispatch()
	if p.starting = false; err != nil {
		return err
	}
	retire := func() { p.retire(m) }
	m.idle = time.AfterFunc(idleTime, retire)
	m.evicted, m.evict = context.WithCancel(context.Background())
	if m.seat, _ = m.instance.(*seat); m.seat != nil {
		m.seat.retire.Store(&retire)
	}
	a.shared = m.shared
	p.members = append(p.members, m)
	p.assign(a, m)
	return nil
}

// dedicateQueue sends the waiting attempts to dedicated workers. Otherwise each would in turn wait for a shared
// worker's memory, and then start a dedicated one beside those that are idle.
func (p *pool) dedicateQueue() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range p.queue {
		a.dedicated = true
	}
}

// backOff delays a start after repeated crashes. It fails if the delay exceeds a call's timeout.
func (p *pool) backOff(ctx context.Context) error {
	p.mu.Lock()
	delay := time.Until(p.crashes.resume)
	p.mu.Unlock()
	if delay > p.spec.Timeout {
		return &loader.Error{Kind: loader.Retry, After: delay, Message: "the script's workers keep crashing; waiting before the next restart"}
	}
	wait.Sleep(ctx, delay)
	return ctx.Err()
}

// release ends an attempt with its result, and reports whether the call should run again.
func (p *pool) release(a *attempt, err error) (again bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	again = p.assess(a, err)
	p.unassign(a)
	return again
}

// withdraw ends an attempt that has no outcome of its own.
func (p *pool) withdraw(a *attempt) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unassign(a)
}

func (p *pool) unassign(a *attempt) {
	m := a.member
	a.member, m.isolated = nil, false
	m.activities[a.activity]--
	m.seat.countCalls(-1)
	if m.calls--; m.calls == 0 {
		m.idle.Reset(idleTime)
	}
	p.dispatch()
}

// removeIdle closes the matching instances that have no call. The caller holds mu.
func (p *pool) removeIdle(match func(*member) bool) {
	p.members = slices.DeleteFunc(p.members, func(m *member) bool {
		if m.calls > 0 || !match(m) {
			return false
		}
		switch {
		case !m.shared && m.Ended():
			p.tally.Lost(m.Crashed())
			p.logRestart(m)
		case m.interrupted, m.shared && p.spec.State == Pooled && m.seat.worker.Failed():
			p.suspect()
		}
		m.idle.Stop()
		p.closing.Go(m.Close)
		return true
	})
}

// retire closes an instance if it is idle.
func (p *pool) retire(m *member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.removeIdle(func(other *member) bool { return other == m })
}

// reset closes the idle instances and waits for them.
func (p *pool) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.removeIdle(func(*member) bool { return true })
	p.closing.Wait()
}

// close closes the idle instances now, and each other one when its calls have ended.
func (p *pool) close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.reset()
}

// seats returns the pool's places in workers.
func (p *pool) seats() (seats []*seat) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range p.members {
		if m.seat != nil {
			seats = append(seats, m.seat)
		}
	}
	return seats
}
