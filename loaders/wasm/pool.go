package wasm

import (
	"context"
	"errors"
	"math"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/loaders/sched"
	"github.com/cocache/cocache/runtime/loader"
)

var errClosed = errors.New("the wasm loader is closed")

const (
	// defaultMaxCalls is the number of concurrent calls when MaxInstances is not set.
	defaultMaxCalls = 256
	// overflowSlots is the number of instances that may run outside the shared
	// memory budget, bounded by the per-instance limits alone. They never wait for
	// memory, so instances that all need to grow cannot deadlock.
	overflowSlots = 2
	// idleTimeout is how long an unused instance is kept. The most recently used
	// one does not expire, so a quiet namespace keeps its module state.
	idleTimeout = 30 * time.Second
)

// poolLimits decide when a pool admits another call.
type poolLimits struct {
	calls int // calls in flight
	// computing limits admission by the calls that are not waiting for I/O. More
	// of them would only share the CPUs until all of them time out.
	computing int
	memory    int64           // bytes shared by all instances but those in overflow slots
	process   *loadmem.Budget // while it is exceeded, the pool does not grow beyond one instance
	account   *sched.Account  // whose tenant's share of process the instances count toward
}

func limitsOf(s *Spec) poolLimits {
	limits := poolLimits{
		calls:     defaultMaxCalls,
		computing: max(DefaultMaxInstances, runtime.GOMAXPROCS(0)),
		memory:    (DefaultMaxInstances - overflowSlots) * s.MaxMemory,
		process:   s.Budget,
		account:   s.CPU,
	}
	if s.MaxInstances > 0 {
		limits.calls, limits.computing = s.MaxInstances, s.MaxInstances
		limits.memory = math.MaxInt64
	}
	return limits
}

// pool lends instances to one call at a time. It grows with demand inside its
// limits and shrinks when instances stay idle. The most recently used instance is
// lent first: its memory is warm, and under light load the others expire.
type pool struct {
	limits poolLimits
	// queue is held by the caller that is admitted next, which keeps waiting callers
	// in order and wakes only one of them per change.
	queue chan struct{}
	// discarded is why the last instance was closed, until another one takes its place.
	discarded atomic.Int32 // a discardCause

	mu        sync.Mutex // guards the fields below and the accounting fields of slots
	idle      []*slot    // least recently used first
	calls     int
	computing int
	reserved  int64 // of limits.memory
	overflow  int   // overflow slots in use
	starved   int   // running calls that wait for memory
	typical   int64 // moving average of the memory that a call ended with
	closed    bool
	changed   chan struct{} // closed to wake waiters; nil if there are none
	expiry    *time.Timer   // nil if no idle instance can expire
}

func newPool(limits poolLimits) *pool {
	return &pool{limits: limits, queue: make(chan struct{}, 1)}
}

// acquire waits for a slot until ctx ends.
func (p *pool) acquire(ctx context.Context) (*slot, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if !wait.Send(ctx, p.queue, struct{}{}) {
		return nil, ctx.Err()
	}
	defer func() { <-p.queue }()
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.closed {
		if s := p.admit(); s != nil {
			p.calls++
			p.computing++
			s.holder.CountCalls(1)
			return s, nil
		}
		if err := p.wait(ctx); err != nil {
			return nil, err
		}
	}
	return nil, errClosed
}

// acquireFor is acquire, but a call for one key gives up after its MaxWait.
func (p *pool) acquireFor(ctx context.Context, reqs []loader.Request) (*slot, error) {
	if len(reqs) != 1 || reqs[0].MaxWait <= 0 {
		return p.acquire(ctx)
	}
	limited, cancel := context.WithTimeout(ctx, reqs[0].MaxWait)
	defer cancel()
	s, err := p.acquire(limited)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		err = loader.ErrNotStarted
	}
	return s, err
}

// admit returns an idle or a new slot, or nil if the caller has to wait. A new slot
// reserves what calls typically need, so that calls wait for memory here and
// not while their timeout runs.
func (p *pool) admit() *slot {
	if p.calls >= p.limits.calls || p.computing >= p.limits.computing || p.starved > 0 {
		return nil
	}
	if n := len(p.idle); n > 0 {
		s := p.idle[n-1]
		p.idle = slices.Delete(p.idle, n-1, n)
		return s
	}
	if p.calls > 0 && p.limits.process.ExceededFor(p.limits.account) {
		return nil
	}
	if s := (&slot{pool: p}); p.cover(s, p.typical) {
		s.holder = p.limits.process.Add(loadmem.Options{Account: p.limits.account, Reclaim: s.closeIfIdle, End: s.end})
		return s
	}
	return nil
}

// cover tries to raise the reservation of s to size. If the shared budget is short,
// it closes idle instances and then falls back to an overflow slot.
func (p *pool) cover(s *slot, size int64) bool {
	for !s.overflow && size > s.reserved {
		switch {
		case size-s.reserved <= p.limits.memory-p.reserved:
			p.setReserved(s, size)
		case len(p.idle) > 0:
			p.evictOldest(causeSharedMemory)
		case p.overflow < overflowSlots:
			p.overflow++
			s.overflow = true
			p.setReserved(s, 0)
			p.notify()
		default:
			return false
		}
	}
	return true
}

func (p *pool) setReserved(s *slot, size int64) {
	p.reserved += size - s.reserved
	s.reserved = size
}

// release returns a slot after its call has ended. Its instance stays in the pool
// unless it was retired.
func (p *pool) release(s *slot) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.notify()
	p.calls--
	p.computing--
	if used := s.instanceBytes + s.callBytes; p.typical == 0 {
		p.typical = used
	} else {
		p.typical += (used - p.typical) / 8
	}
	s.call, s.callBytes = nil, 0
	s.ctx, s.waitedBefore = nil, nil
	if s.inst != nil && s.holder.Err() != nil {
		s.discard(causeCeiling)
	}
	if s.inst == nil {
		p.free(s)
		return
	}
	s.returnBuffers(s.buffers)
	s.holder.CountCalls(-1)
	p.setReserved(s, min(s.reserved, s.instanceBytes))
	s.idleSince = time.Now()
	p.idle = append(p.idle, s)
	p.scheduleExpiry()
}

// free returns everything that a slot without an instance has reserved.
func (p *pool) free(s *slot) {
	s.holder.Remove()
	p.setReserved(s, 0)
	if s.overflow {
		p.overflow--
	}
}

func (p *pool) evictOldest(cause discardCause) { p.evict(0, cause) }

// evict closes the idle instance with an index.
func (p *pool) evict(i int, cause discardCause) {
	s := p.idle[i]
	p.idle = slices.Delete(p.idle, i, i+1)
	s.discard(cause)
	p.free(s)
}

func (p *pool) scheduleExpiry() {
	if p.expiry == nil && len(p.idle) > 1 {
		p.expiry = time.AfterFunc(idleTimeout-time.Since(p.idle[0].idleSince), p.expire)
	}
}

func (p *pool) expire() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.idle) > 1 && time.Since(p.idle[0].idleSince) >= idleTimeout {
		p.evictOldest(causeIdle)
	}
	p.expiry = nil
	p.scheduleExpiry()
}

// wait unlocks p.mu until the next notify or the end of ctx.
func (p *pool) wait(ctx context.Context) error {
	if p.changed == nil {
		p.changed = make(chan struct{})
	}
	changed := p.changed
	p.mu.Unlock()
	defer p.mu.Lock()
	select {
	case <-changed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (p *pool) notify() {
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}

// closeIdle closes every instance that is not in use.
func (p *pool) closeIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.idle) > 0 {
		p.evictOldest(causeServiceMemory)
	}
}

// close rejects new calls, waits for running calls and closes the instances.
func (p *pool) close() {
	p.mu.Lock()
	p.closed = true
	p.notify()
	for p.calls > 0 {
		_ = p.wait(context.Background()) // this context never ends
	}
	if p.expiry != nil {
		p.expiry.Stop()
	}
	p.mu.Unlock()
	p.closeIdle()
}
