package loadmem

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/sched"
)

const (
	// SmallBuffers is how many bytes of buffers a call may hold without asking, which spares most calls the budget's lock.
	SmallBuffers = 16 << 10
	// processStep is by how much a process may grow before it needs room again.
	processStep = 1 << 20
)

// Options describe a holder. The functions are called without any lock held, possibly just after Remove.
type Options struct {
	// Account is that of the loader. The memory counts toward its tenant's share, unless it is Shared. It may be nil.
	Account *sched.Account
	// Shared memory serves several tenants, and counts like a tenant of its own.
	Shared bool
	// Reclaim closes what is idle, and reports whether that will free the holder's memory. It may be nil.
	Reclaim func() bool
	// End stops the holder's calls, and frees its memory. It is nil for a holder that will soon be removed anyway.
	End func(error)
	// Yield closes the holder once its running calls have ended, and gives it no further ones. It may be nil.
	Yield func()

	// Measure returns the bytes of a process. It is nil for a holder that calls Grow.
	Measure func() int64
	// Claimed is the room that was claimed for a process before its start. It need not ask for that again.
	Claimed int64
	// Pause stops or resumes a process. It may be nil. A Shared one is only resumed, because its wait would delay other tenants.
	Pause func(paused bool)
	// Plugin is a process that is only measured. It counts toward the ceiling, but toward no share and not toward the limit.
	Plugin bool
}

// Holder is something that has memory. It is safe for concurrent use, and the methods of a nil Holder do nothing.
type Holder struct {
	budget   *Budget
	options  Options
	owner    owner
	requests *requests // nil unless it is an owner's requests
	added    int64     // on Budget.clock
	lastUsed atomic.Int64
	calls    atomic.Int64
	periods  atomic.Int64 // how often it has become busy
	blocked  atomic.Bool
	ended    atomic.Pointer[error]
	waits    waitClock

	idleAfter int64 // periods when it was last measured while idle; used by the monitor alone

	// These are guarded by budget.mu.
	size      Size
	allowed   int64 // the size up to which a process need not ask
	paused    bool
	stoppedAt time.Time // when it stopped itself; zero after a call of Options.Pause
	yields    bool
	grew      time.Time // when it was last allowed to
}

// Add registers an idle holder without memory. The caller must remove it.
func (b *Budget) Add(o Options) *Holder {
	if b == nil {
		return nil
	}
	h := &Holder{budget: b, options: o, owner: owner{tenant: sched.TenantOf(o.Account)}, added: b.clock.Add(1)}
	if o.Claimed > 0 {
		h.allowed = o.Claimed + processStep
	}
	if o.Shared {
		h.owner = owner{shared: h}
	}
	h.Touch()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.holders[h] = struct{}{}
	if o.Measure != nil {
		b.processes[h] = struct{}{}
	}
	return h
}

// Claim returns a busy holder of a size, when there is room for it. The caller must remove it.
func (b *Budget) Claim(ctx context.Context, o Options, size Size) (*Holder, error) {
	h := b.Add(o)
	h.CountCalls(1)
	if err := h.Grow(ctx, size); err != nil {
		h.Remove()
		return nil, err
	}
	return h, nil
}

// Remove unregisters the holder, whose memory must be free. It may be called more than once, but not during Grow.
func (h *Holder) Remove() {
	if h == nil {
		return
	}
	b := h.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	b.dropWaiters(func(w *waiter) bool { return w.holder == h })
	h.add(Size{-h.size.Mapped, -h.size.Heap})
	delete(b.holders, h)
	delete(b.processes, h)
	if b.leader.holder == h {
		b.leader = leader{}
	}
}

// Touch marks the holder as recently used.
func (h *Holder) Touch() {
	if h != nil {
		h.lastUsed.Store(h.budget.clock.Add(1))
	}
}

// CountCalls records that calls have begun or ended. A holder is busy while it has any.
func (h *Holder) CountCalls(delta int64) {
	if h == nil {
		return
	}
	h.Touch()
	if calls := h.calls.Add(delta); delta <= 0 || calls > delta {
		return
	}
	h.periods.Add(1)
	h.waits.beginPeriod()
	if h.options.Measure != nil && h.budget.dormant.Load() {
		wait.Notify(h.budget.review)
	}
}

func (h *Holder) isBusy() bool { return h.calls.Load() > 0 }

// isActive reports whether the holder has calls that may still succeed.
func (h *Holder) isActive() bool { return h.isBusy() && h.Err() == nil }

// isLeaving reports whether the holder's memory can become free without ending a further call. It requires budget.mu.
func (h *Holder) isLeaving() bool { return !h.isActive() || h.yields && !h.waits.isRunning() }

// SetBlocked reports whether the holder waits for memory that other holders have, under a limit of their own.
func (h *Holder) SetBlocked(blocked bool) {
	if h != nil {
		h.blocked.Store(blocked)
	}
}

// Err is not nil once the holder has been ended for lack of memory. Its calls must then fail with that error, whatever
// they have returned.
func (h *Holder) Err() error {
	if h != nil {
		if err := h.ended.Load(); err != nil {
			return *err
		}
	}
	return nil
}

// Fail makes Err return the ceiling's error, for a call that has run out of time after a wait for memory.
func (h *Holder) Fail() {
	h.budget.mu.Lock()
	defer h.budget.mu.Unlock()
	h.ended.CompareAndSwap(nil, new(h.budget.ceiling.Err))
}

// Waited returns for how long the holder has waited for memory, in all its life.
func (h *Holder) Waited() time.Duration {
	if h == nil {
		return 0
	}
	total, _ := h.waits.read()
	return total
}

// TryGrow adds to the holder's size if there is plenty of room, and reports whether it did.
func (h *Holder) TryGrow(size Size) bool {
	if h == nil {
		return true
	}
	h.budget.mu.Lock()
	defer h.budget.mu.Unlock()
	if !h.budget.hasRoom(h, size) {
		return false
	}
	h.add(size)
	h.grew = time.Now()
	return true
}

// Grow adds to the size of a busy holder when there is room. It returns the error of ctx, or that of Err.
func (h *Holder) Grow(ctx context.Context, size Size) error {
	if h.TryGrow(size) {
		return nil
	}
	w := &waiter{holder: h, size: size}
	h.budget.mu.Lock()
	h.budget.enqueue(w)
	h.budget.mu.Unlock()
	return w.await(ctx)
}

// Shrink returns a part of what Grow has added.
func (h *Holder) Shrink(size Size) {
	if h == nil || size == (Size{}) {
		return
	}
	h.budget.mu.Lock()
	defer h.budget.mu.Unlock()
	h.add(Size{-size.Mapped, -size.Heap})
}

// Measure measures a process now. If it has grown without room, it is paused until there is some.
func (h *Holder) Measure() {
	if h == nil {
		return
	}
	b, bytes := h.budget, h.options.Measure()
	b.mu.Lock()
	defer b.mu.Unlock()
	h.setMeasured(bytes)
}

// Resume measures a process that has stopped itself after growing, and ends its pause as soon as there is room.
// A shared one stays stopped only while the ceiling is exceeded, and at most for patience. The monitor may end it meanwhile.
// Resume reports whether the holder waits for memory, and since when. Waited includes that time.
func (h *Holder) Resume() (since time.Time, waits bool) {
	b, bytes := h.budget, h.options.Measure()
	b.mu.Lock()
	h.setMeasured(bytes)
	since, waits = h.waits.lastChange(), h.waits.isRunning()
	mustWait := waits || b.ceiling.Bytes > 0 && b.excess() > 0
	h.stoppedAt = time.Time{}
	if mustWait {
		h.stoppedAt = time.Now()
	}
	b.mu.Unlock()
	if mustWait {
		wait.Notify(b.review)
	} else if h.Err() == nil {
		h.options.Pause(false)
	}
	return since, waits
}

// setMeasured requires budget.mu.
func (h *Holder) setMeasured(bytes int64) {
	b := h.budget
	if _, ok := b.processes[h]; !ok {
		return
	}
	h.add(Size{Mapped: bytes - h.size.Mapped})
	h.allowed = min(h.allowed, bytes+processStep)
	step := Size{Mapped: processStep}
	switch {
	case bytes <= h.allowed || h.options.Pause == nil || h.options.Shared || !h.isBusy() || h.waits.isRunning():
	case b.hasRoom(h, step):
		h.allowed, h.grew = bytes+processStep, time.Now()
	default:
		b.enqueue(&waiter{holder: h, size: step})
	}
}

// add requires budget.mu.
func (h *Holder) add(size Size) {
	if size == (Size{}) {
		return
	}
	b := h.budget
	h.size.Mapped += size.Mapped
	h.size.Heap += size.Heap
	if h.options.Plugin {
		b.inPlugins += size.Mapped
		return
	}
	b.held.Mapped += size.Mapped
	b.held.Heap += size.Heap
	if h.options.Measure != nil {
		b.inChildren += size.Mapped
	} else if b.ceiling.Bytes > 0 && b.used() > b.reviewAt {
		wait.Notify(b.review)
	}
	b.noteChange()
}
