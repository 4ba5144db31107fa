package loadmem

// This file counts the memory of running requests. All requests of one owner are one holder, which is never ended.

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// RequestBytes is about what a waiting request takes with its goroutines, apart from its head and its body.
	RequestBytes = 32 << 10
	// BodyFactor is the memory of a body that is read whole, decoded and sent to Redis, as a multiple of its size.
	BodyFactor = 4

	// freeBytes is what an owner's requests may hold however short memory is.
	freeBytes = 512 << 10
	// smallPiece is the largest growth that needs no lock while an owner's requests hold no more than they lately have.
	smallPiece = 64 << 10
	// fewWaiters is how many of an owner's requests may wait however short memory is.
	fewWaiters = 8
	// urgentBytes is how far an urgent request may grow without waiting.
	urgentBytes = 1 << 20
	// unseenBytes is what a further concurrent request is assumed to take, until measurements have seen it. A burst could
	// otherwise be admitted whole, before anything shows that its requests take more than they have declared.
	unseenBytes = 1 << 20
	// removed is the count of an owner that has been forgotten.
	removed = -1
)

// Share is the access of one owner's requests to a budget. The zero Share is unlimited.
type Share struct {
	Budget *Budget
	Tenant string // as in the accounts of its loaders; empty for the requests that belong to nobody
}

// requests are those of one owner.
type requests struct {
	holder  *Holder
	held    atomic.Int64 // the holder's size follows this at each measurement
	allowed atomic.Int64 // see smallPiece
	peak    int64        // guarded by Budget.mu; the most that they have lately been granted
}

// Reservation is the memory of one request. The zero Reservation is empty. It is not safe for concurrent use.
type Reservation struct {
	// IsUrgent lets a small request proceed however short memory is.
	IsUrgent bool

	of    *requests
	bytes int64
}

// Bytes returns the size of the reservation.
func (r *Reservation) Bytes() int64 { return r.bytes }

// Begin counts the start of a request, or of a further step that takes memory of its own. It waits until there is room
// for bytes of the heap, which include their garbage. All bytes count for the share of the first call.
// The error is the ceiling's, or that of ctx. The request then keeps what it had.
func (r *Reservation) Begin(ctx context.Context, s Share, bytes int64) error {
	return r.add(ctx, s, bytes, true)
}

// Grow is Begin for bytes whose cost is known, such as those of a body.
func (r *Reservation) Grow(ctx context.Context, s Share, bytes int64) error {
	return r.add(ctx, s, bytes, r.bytes == 0)
}

func (r *Reservation) add(ctx context.Context, s Share, bytes int64, isNew bool) error {
	if s.Budget == nil {
		return nil
	}
	bytes += bytes & 1 // HeapOf halves it
	if r.bytes == 0 {
		known, _ := s.Budget.requests.Load(s.Tenant)
		r.of, _ = known.(*requests)
	}
	if !r.tryGrow(bytes) {
		if err := r.admit(ctx, s, bytes, isNew); err != nil {
			return err
		}
	}
	r.bytes += bytes
	return nil
}

// tryGrow takes the bytes that need no decision.
func (r *Reservation) tryGrow(bytes int64) bool {
	for r.of != nil {
		held := r.of.held.Load()
		isExempt := held+bytes <= freeBytes || r.IsUrgent && r.bytes+bytes <= urgentBytes
		isUsual := bytes <= smallPiece && held+bytes <= r.of.allowed.Load()
		if held == removed || !isExempt && !isUsual {
			return false
		}
		if r.of.held.CompareAndSwap(held, held+bytes) {
			return true
		}
	}
	return false
}

// admit takes the bytes when there is room.
func (r *Reservation) admit(ctx context.Context, s Share, bytes int64, isNew bool) error {
	b := s.Budget
	b.lockAfterMonitor()
	if r.bytes == 0 {
		r.of = b.requestsOf(s.Tenant)
	}
	r.of.count()
	w := &waiter{holder: r.of.holder, size: HeapOf(bytes), isNew: isNew, held: r.bytes}
	defer func() { b.notResumed.Add(-w.unseen) }()
	switch {
	case r.tryGrow(bytes):
	case b.ceiling.Bytes == 0 || len(b.waiters) == 0 && b.fitsRequest(w, b.commonLimit()):
		r.of.grant(w)
	case w.isNew && b.isOverrun() && !b.isWithinShare(w) && w.holder.waits.length() >= fewWaiters:
		b.refuse(w)
	default:
		b.enqueue(w)
		b.mu.Unlock()
		return w.await(ctx)
	}
	b.mu.Unlock()
	return w.err
}

// Release returns the memory. It may be called again.
func (r *Reservation) Release() {
	if r.bytes > 0 {
		r.of.held.Add(-r.bytes)
	}
	*r = Reservation{}
}

// requestsOf requires mu.
func (b *Budget) requestsOf(tenant string) *requests {
	if q, ok := b.requests.Load(tenant); ok {
		return q.(*requests)
	}
	q := new(requests)
	q.holder = &Holder{budget: b, owner: owner{tenant: tenant}, requests: q, grew: time.Now()}
	q.holder.calls.Store(1)
	b.holders[q.holder] = struct{}{}
	b.requests.Store(tenant, q)
	return q
}

// isOverrun reports whether so much of the reserve is in use that waiting requests must not take more. It requires mu.
func (b *Budget) isOverrun() bool {
	isInReserve := b.used()-b.reclaimable() > b.threshold()+b.ceiling.Reserve/8
	return isInReserve || b.excess() > 0
}

// breakDeadlock refuses one of the bodies that arrive in pieces, if those have waited for each other's memory. It is the
// smallest one of the owner that holds the most.
func (r *round) breakDeadlock() {
	var stalled []*waiter
	var bytes int64
	for _, w := range r.waiters {
		if w.held > urgentBytes && time.Since(w.since) >= patience {
			stalled, bytes = append(stalled, w), bytes+w.held
		}
	}
	// The last one that was refused needs a moment to return its memory.
	if len(stalled) < 2 || bytes <= r.held.total()/2 || time.Since(r.deadlocked) < patience/4 {
		return
	}
	victim := slices.MinFunc(stalled, func(x, y *waiter) int {
		return cmp.Or(cmp.Compare(y.holder.size.total(), x.holder.size.total()), cmp.Compare(x.held, y.held))
	})
	r.refuse(victim)
	r.deadlocked = time.Now()
	r.dropWaiters(func(w *waiter) bool { return w == victim })
}

// isUnseen reports whether a waiter is a request beyond those that its owner has lately had at once. It requires Budget.mu.
func (w *waiter) isUnseen() bool {
	return w.isNew && w.holder.size.total()+w.size.total() > w.holder.requests.peak
}

// fitsRequest is fits, but allows for what earlier requests may take without having been measured. It requires mu.
func (b *Budget) fitsRequest(w *waiter, limit int64) bool {
	if w.isUnseen() {
		limit -= b.unseen
	}
	return b.fits(w.size, limit)
}

// grant requires Budget.mu.
func (q *requests) grant(w *waiter) {
	b := q.holder.budget
	if w.isUnseen() {
		w.unseen = unseenBytes
		b.unseen += unseenBytes
		b.notResumed.Add(unseenBytes)
	}
	q.held.Add(w.size.total())
	q.count()
	if w.isNew {
		size := q.holder.size.total()
		if w.size.total() > smallPiece { // one large request says little about as many bytes of small ones
			size = min(size, q.peak+smallPiece)
		}
		q.setPeak(max(q.peak, size))
	}
	q.holder.grew = time.Now()
}

// setPeak requires Budget.mu.
func (q *requests) setPeak(bytes int64) {
	q.peak = bytes
	q.allowed.Store(min(bytes, q.holder.budget.ceiling.Reserve/4))
}

// count requires Budget.mu.
func (q *requests) count() { q.holder.add(Size{Heap: HeapOf(q.held.Load()).Heap - q.holder.size.Heap}) }

// countRequests precedes each measurement. With forget, it removes the owners that have been quiet. It requires mu.
func (b *Budget) countRequests(forget bool) {
	b.unseen -= b.fading
	b.unseen += b.fading * 3 / 4 &^ (smallPiece - 1)
	b.fading = b.unseen - b.notResumed.Load() // on busy cores, a request resumes many measurements after its grant
	for tenant, value := range b.requests.Range {
		q := value.(*requests)
		q.count()
		h := q.holder
		if forget && h.size == (Size{}) && time.Since(h.grew) > maxWait && !h.waits.isRunning() && q.held.CompareAndSwap(0, removed) {
			b.requests.Delete(tenant)
			delete(b.holders, h)
		}
	}
}
