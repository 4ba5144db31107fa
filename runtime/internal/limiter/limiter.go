// Package limiter provides a concurrency limiter with a bounded FIFO queue. Unlike
// a semaphore, it can be resized while it is in use.
package limiter

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Limits configures a Limiter. Both errors are required.
type Limits struct {
	MaxActive    int
	MaxQueued    int
	MaxWait      time.Duration
	ErrBusy      error // returned when no slot becomes free in time
	ErrQueueFull error // returned when MaxQueued callers are already waiting
}

// Limiter hands out slots. Call SetLimits first. It is safe for concurrent use.
type Limiter struct {
	mu     sync.Mutex
	limits Limits
	active int
	queue  []chan struct{} // empty while a slot is free; closing a channel grants a slot
}

// SetLimits replaces the limits without affecting callers that hold a slot.
func (l *Limiter) SetLimits(limits Limits) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.limits = limits
	l.grantLocked()
}

// TryAcquire takes a slot if one is free, and returns ErrBusy otherwise.
func (l *Limiter) TryAcquire() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.active >= l.limits.MaxActive {
		return l.limits.ErrBusy
	}
	l.active++
	return nil
}

// Acquire takes a slot, waiting for at most MaxWait or until ctx ends.
func (l *Limiter) Acquire(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.active < l.limits.MaxActive {
		l.active++
		return nil
	}
	if len(l.queue) >= l.limits.MaxQueued {
		return l.limits.ErrQueueFull
	}
	granted, timeout, err := make(chan struct{}), time.After(l.limits.MaxWait), l.limits.ErrBusy
	l.queue = append(l.queue, granted)

	l.mu.Unlock()
	select {
	case <-granted:
	case <-timeout:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	l.mu.Lock()

	select {
	case <-granted: // possibly just after the wait failed
		return nil
	default:
		i := slices.Index(l.queue, granted)
		l.queue = slices.Delete(l.queue, i, i+1)
		return err
	}
}

// Release returns a slot.
func (l *Limiter) Release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active--
	l.grantLocked()
}

// Usage returns the number of slots in use and of callers waiting for one.
func (l *Limiter) Usage() (active, queued int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.active, len(l.queue)
}

func (l *Limiter) grantLocked() {
	for len(l.queue) > 0 && l.active < l.limits.MaxActive {
		l.active++
		close(l.queue[0])
		l.queue = l.queue[1:]
	}
}
