package buffers

import (
	"context"
	"slices"
)

// Room is memory for a response that cannot be streamed, so its request waits for it. The zero
// value holds nothing. It is not safe for concurrent use.
//
// A waiter may already hold memory, and may need more than the budget can ever give. One Holder at
// a time may therefore exceed the budget. It waits for nobody, so every wait ends. A load of the http
// loader must not wait, because that Holder may be among its readers.
type Room struct {
	share Share
	bytes int64
}

// waiter is one call of Room.Grow.
type waiter struct {
	tenant   string
	bytes    int64
	holder   *Holder
	inTurn   bool          // guarded by Budget.mu; its answer waits for no other, which may itself need room
	admitted chan struct{} // closed when the bytes have been taken
}

// Size returns the bytes that r holds.
func (r *Room) Size() int64 { return r.bytes }

// Grow waits until r holds at least size bytes of s, or until ctx ends. ctx must have a Holder, and
// s must be the same until Release.
func (r *Room) Grow(ctx context.Context, s Share, size int64) error {
	if size <= r.bytes {
		return nil
	}
	if more := size - r.bytes; !s.Take(more, Essential) {
		w := &waiter{tenant: s.Tenant, bytes: more, holder: HolderOf(ctx), admitted: make(chan struct{})}
		if !s.Budget.await(ctx, w) {
			return context.Cause(ctx)
		}
	}
	r.share, r.bytes = s, size
	return nil
}

// Shrink returns what r holds beyond size.
func (r *Room) Shrink(size int64) {
	if size < r.bytes {
		r.share.Release(r.bytes - size)
		r.bytes = size
	}
}

// Release returns all that r holds.
func (r *Room) Release() { r.Shrink(0) }

// await reports whether w was admitted before ctx ended.
func (b *Budget) await(ctx context.Context, w *waiter) bool {
	b.change(func() { b.waiters = append(b.waiters, w) })
	w.holder.inTurn(func() { b.change(func() { w.inTurn = true }) })
	select {
	case <-w.admitted:
	case <-ctx.Done():
	}
	b.mu.Lock()
	i, exceeds := slices.Index(b.waiters, w), b.exceeding == w.holder
	if i >= 0 {
		b.waiters = slices.Delete(b.waiters, i, i+1)
	}
	b.mu.Unlock()
	if exceeds {
		w.holder.Defer(func() { b.endExcess(w.holder) })
	}
	return i < 0
}

// endExcess lets the next waiter exceed the budget.
func (b *Budget) endExcess(h *Holder) {
	b.change(func() {
		if b.exceeding == h {
			b.exceeding = nil
		}
	})
}

// change calls do under the lock, and admits the waiters that can then go on.
func (b *Budget) change(do func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	do()
	b.waiters = slices.DeleteFunc(b.waiters, b.admitLocked)
}

func (b *Budget) admitLocked(w *waiter) bool {
	switch {
	case b.hasRoomLocked(w.tenant, w.bytes, Essential):
	case w.inTurn && (b.exceeding == nil || b.exceeding == w.holder):
		b.exceeding = w.holder
	default:
		return false
	}
	b.addLocked(w.tenant, w.bytes)
	close(w.admitted)
	return true
}
