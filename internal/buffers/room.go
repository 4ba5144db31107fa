package buffers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// MaxWait is how long an answer may wait for room, from when it first had to.
const MaxWait = 10 * time.Second

// FullError reports that an answer got no room within MaxWait.
type FullError struct{ Limit int64 }

func (e *FullError) Error() string {
	return fmt.Sprintf("other large answers have kept this one waiting for its share of limits.max-buffer-bytes = %d for %s; retry later",
		e.Limit, MaxWait)
}

// valueKey finds the value of a key that an owner's clients are reading.
type valueKey struct{ tenant, key string }

// reservation is the room of one answer, or of a value that several answers share.
type reservation struct {
	audience
	bytes   int64
	exceeds bool
	// excess is what it adds to Budget.excess. That is at most half of the limit, so that no single owner ends rule 2.
	excess    int64
	users     int
	key, data string // of a value
	stalled   bool   // a client was cut off for it
}

// audienceFor returns the audience that r has with that size.
func (r *reservation) audienceFor(size int64) audience {
	return audience{r.tenant, class{medium: size <= maxMedium, anonymous: r.anonymous}}
}

// waiter is an answer that waits until its reservation has size bytes, or until it can share the value of key.
type waiter struct {
	room     *reservation
	size     int64
	key      string // may be empty
	admitted chan struct{}
}

// setLocked changes what r holds, and where that counts.
func (b *Budget) setLocked(r *reservation, a audience, size int64, exceeds bool) {
	if r.exceeds {
		b.used -= r.bytes
		b.excess[r.class] -= r.excess
		delete(b.exceeding, r.audience)
	} else {
		b.addLocked(r.lane(), -r.bytes)
	}
	r.medium = a.medium
	r.bytes = size
	r.exceeds = exceeds
	if exceeds {
		r.excess = min(size, b.limit/2)
		b.used += size
		b.excess[r.class] += r.excess
		b.exceeding[a] = r
	} else {
		b.addLocked(r.lane(), size)
	}
}

// growLocked gives r at least size bytes, if rule 1 or rule 2 allows it.
func (b *Budget) growLocked(r *reservation, size int64, claim Claim, mayExceed bool) bool {
	a, more := r.audienceFor(size), size
	if a == r.audience {
		more -= r.bytes
	}
	switch {
	case size <= r.bytes:
	case r.exceeds && a == r.audience:
		b.setLocked(r, a, size, true)
	case b.hasRoomLocked(a.lane(), more, claim):
		b.setLocked(r, a, size, false)
	case mayExceed && b.mayExceedLocked(a):
		b.setLocked(r, a, size, true)
	default:
		return false
	}
	return true
}

func (b *Budget) grow(r *reservation, size int64, claim Claim, mayExceed bool) (ok bool) {
	b.change(func() { ok = b.growLocked(r, size, claim, mayExceed) }) // r may leave a share
	return ok
}

// await is grow for an Essential answer, but waits until ctx ends.
func (b *Budget) await(ctx context.Context, w *waiter) bool {
	a := w.room.audienceFor(w.size) // its tenant and anonymous never change
	w.admitted = make(chan struct{})
	b.change(func() { b.waiters[a] = append(b.waiters[a], w) })
	b.observe(a.tenant, Waited)
	select {
	case <-w.admitted:
		return true
	case <-ctx.Done():
	}
	i := -1
	b.change(func() {
		if i = slices.Index(b.waiters[a], w); i >= 0 {
			b.removeLocked(a, i)
		}
	})
	if i >= 0 && errors.As(context.Cause(ctx), new(*FullError)) {
		b.observe(a.tenant, TimedOut)
	}
	return i < 0
}

// shrink returns what r holds beyond size.
func (b *Budget) shrink(r *reservation, size int64) {
	b.change(func() { b.setLocked(r, r.audience, min(size, r.bytes), r.exceeds) })
}

// leave ends one answer's use of r.
func (b *Budget) leave(r *reservation) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r.users--
	if r.users > 0 {
		return
	}
	b.setLocked(r, r.audience, 0, false)
	if key := (valueKey{r.tenant, r.key}); b.values[key] == r {
		delete(b.values, key)
	}
	// Those that have waited longest probably arrived with the stalled client, and would stall too.
	b.admitLocked(r.stalled)
}

// offer lets other answers share r, which holds a key's value. That ends the waits for the same key.
func (b *Budget) offer(r *reservation, key, data string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r.key = key
	r.data = data
	b.values[valueKey{r.tenant, key}] = r
	for i := len(b.waiters[r.audience]) - 1; i >= 0; i-- {
		if w := b.waiters[r.audience][i]; w.key == key && w.size == r.bytes {
			close(w.admitted)
			b.removeLocked(r.audience, i)
		}
	}
}

// join returns the reservation that holds the same value, or nil. The caller must leave it. An excess
// must end for those who wait for it, so only answers of its audience join it, and none passes a waiter.
func (b *Budget) join(key valueKey, data string, anonymous, hasWaited bool) *reservation {
	b.mu.Lock()
	r := b.values[key]
	if r != nil && r.exceeds && (r.anonymous != anonymous || !hasWaited && b.waiters[r.audience] != nil) {
		r = nil
	}
	if r != nil {
		r.users++
	}
	b.mu.Unlock()
	if r != nil && r.data != data { // comparing megabytes must not hold the lock
		b.leave(r)
		return nil
	}
	return r
}

// evict reports whether an answer waits for the room of r, whose client has stalled.
func (b *Budget) evict(r *reservation) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for a := range b.waiters {
		// Another owner waits without an excess of its own only if the whole class has too many.
		if a.lane() == r.lane() || r.exceeds && a.class == r.class && b.exceeding[a] == nil {
			r.stalled = true
			return true
		}
	}
	return false
}

// change calls do under the lock, and admits the waiters that can then go on.
func (b *Budget) change(do func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	do()
	b.admitLocked(false)
}

func (b *Budget) admitLocked(newestFirst bool) {
	for a := range b.waiters {
		for len(b.waiters[a]) > 0 {
			i := 0
			if newestFirst {
				i = len(b.waiters[a]) - 1
			}
			w := b.waiters[a][i]
			if !b.growLocked(w.room, w.size, Essential, true) {
				break
			}
			close(w.admitted)
			b.removeLocked(a, i)
		}
	}
}

func (b *Budget) removeLocked(a audience, i int) {
	b.waiters[a] = slices.Delete(b.waiters[a], i, i+1)
	if len(b.waiters[a]) == 0 {
		delete(b.waiters, a)
	}
}
