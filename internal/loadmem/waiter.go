package loadmem

import (
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/wait"
)

// maxWait is the longest wait for memory.
const maxWait = 10 * time.Second

// waiter is a request for memory.
type waiter struct {
	holder   *Holder
	size     Size
	deadline time.Time
	done     chan struct{} // closed when it leaves Budget.waiters
	granted  bool
}

// enqueue requires mu.
func (b *Budget) enqueue(h *Holder, size Size) *waiter {
	w := &waiter{holder: h, size: size, deadline: time.Now().Add(maxWait), done: make(chan struct{})}
	b.waiters = append(b.waiters, w)
	h.waits.count(1)
	b.noteChange()
	wait.Notify(b.review)
	return w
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

func (c *waitClock) isRunning() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.waiters > 0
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
