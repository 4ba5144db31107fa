package loadmem

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/wait"
)

// maxWait is the longest wait for memory.
const maxWait = 10 * time.Second

// waiter is a request for memory.
type waiter struct {
	holder  *Holder
	size    Size
	isNew   bool  // see Reservation.Begin
	held    int64 // by its request
	since   time.Time
	done    chan struct{} // closed when it leaves Budget.waiters
	granted bool
	err     error // set if it is refused
	unseen  int64 // what its grant has added to Budget.unseen
	rank    int64 // see round.sortWaiters
}

// wanted is the size of the instance or process once it has grown, or that of the request's growth.
func (w *waiter) wanted() int64 {
	if w.holder.requests != nil {
		return w.size.total()
	}
	return w.holder.size.total() + w.size.total()
}

// enqueue requires mu.
func (b *Budget) enqueue(w *waiter) {
	w.since, w.done = time.Now(), make(chan struct{})
	b.waiters = append(b.waiters, w)
	w.holder.waits.count(1)
	b.noteChange()
	wait.Notify(b.review)
}

// await returns nil if the waiter has got its memory.
func (w *waiter) await(ctx context.Context) error {
	select {
	case <-w.done:
		if w.granted || w.err != nil { // the lock is not needed
			return w.err
		}
	case <-ctx.Done():
	}
	b := w.holder.budget
	b.lockAfterMonitor()
	defer b.mu.Unlock()
	if w.granted || w.err != nil {
		return w.err
	}
	b.dropWaiters(func(other *waiter) bool { return other == w })
	return cmp.Or(w.holder.Err(), ctx.Err())
}

// lockAfterMonitor takes mu, one caller at a time, so that the monitor does not queue behind thousands of requests.
func (b *Budget) lockAfterMonitor() {
	b.admitting.Lock()
	defer b.admitting.Unlock()
	b.mu.Lock()
}

// dropWaiters requires mu.
func (b *Budget) dropWaiters(match func(*waiter) bool) {
	b.waiters = slices.DeleteFunc(b.waiters, func(w *waiter) bool {
		if !match(w) {
			return false
		}
		w.holder.waits.count(-1)
		close(w.done)
		return true
	})
	b.noteChange()
}

// waitClock runs while a holder has waiters.
type waitClock struct {
	mu      sync.Mutex // guards the following fields
	waiters int
	since   time.Time // of the last change of waiters
	total   time.Duration
	earlier time.Duration // total when the holder last became busy
}

func (c *waitClock) count(delta int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.total, c.since = c.elapsed(), time.Now()
	c.waiters += delta
}

func (c *waitClock) beginPeriod() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.earlier = c.elapsed()
}

func (c *waitClock) isRunning() bool { return c.length() > 0 }

func (c *waitClock) lastChange() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.since
}

func (c *waitClock) length() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.waiters
}

func (c *waitClock) read() (total, whileBusy time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	total = c.elapsed()
	return total, total - c.earlier
}

// elapsed requires mu.
func (c *waitClock) elapsed() time.Duration {
	if c.waiters == 0 {
		return c.total
	}
	return c.total + time.Since(c.since)
}
