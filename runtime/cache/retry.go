package cache

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/pending"
)

// retrier controls the goroutine that retries pending invalidations. Its lifetime
// is separate from the namespace's, which it outlives after Retire.
type retrier struct {
	running sync.WaitGroup
	lastErr atomic.Pointer[error]

	active   context.Context // ends when each invalidation has one attempt left
	stop     context.CancelFunc
	commands context.Context // ends when there is no time for that attempt either
	abort    context.CancelFunc
}

func newRetrier() *retrier {
	r := new(retrier)
	r.active, r.stop = context.WithCancel(context.Background())
	r.commands, r.abort = context.WithCancel(context.Background())
	return r
}

// wait returns when the queue is empty. If ctx ends first, the last attempts get
// closeGrace to finish. The namespace must be closed, so that nothing is added.
func (r *retrier) wait(ctx context.Context) {
	defer context.AfterFunc(ctx, func() {
		r.stop()
		time.AfterFunc(closeGrace, r.abort)
	})()
	r.running.Wait()
}

// queue accepts a failed invalidation for retry. It returns false only if the
// namespace is closed.
func (c *core) queue(key string) bool {
	return c.enqueue(func() bool {
		queued, start := c.pending.Add(key)
		if !queued {
			return c.pending.MarkDirty()
		}
		return start
	})
}

// enqueue runs add unless the namespace is closed, and starts the retrier if add
// asks for it. The lock ensures that Close sees everything that was accepted.
func (c *core) enqueue(add func() (start bool)) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed && add() {
		c.retrier.lastErr.Store(nil)
		c.retrier.running.Go(c.retry)
	}
	return !c.closed
}

// retry works through the queue until it is empty, whatever errors Redis returns.
// Once the retrier is stopped, it tries everything once more and drops the rest.
func (c *core) retry() {
	for c.retrier.active.Err() == nil {
		failures, wait := c.pending.Due()
		switch {
		case len(failures) > 0:
			c.current.Load().attempt(failures)
			continue
		case wait == 0:
			return
		}
		select {
		case <-time.After(wait):
		case <-c.retrier.active.Done():
		}
	}
	lost := 0
	for failures := c.pending.Last(); len(failures) > 0; failures = c.pending.Last() {
		lost += c.current.Load().attempt(failures)
	}
	c.drop(lost, "Redis did not accept them before shutdown; run invalidate-all on this namespace when it has recovered")
}

// attempt tries failures once, though the cache may be closing. After a success this
// instance drops what it loaded without L1 meanwhile. It returns how many failed again.
func (c *Cache) attempt(failures []*pending.Failure) (failed int) {
	if failures[0].WholeNamespace() {
		if err := c.attemptNamespace(failures[0]); err != nil {
			c.reschedule(failures[0], err)
			failed++
		}
		return failed
	}
	keys := make([]string, len(failures))
	for i, f := range failures {
		keys[i] = f.Key
	}
	for i, err := range c.resend(keys) {
		if err != nil {
			c.reschedule(failures[i], err)
			failed++
			continue
		}
		c.pending.Settle(failures[i])
		c.l2.Invalidate(keys[i])
	}
	return failed
}

// attemptNamespace invalidates every key of a dirty namespace. Unlike
// InvalidateEverything it queues nothing: after a failure the scan is repeated.
func (c *Cache) attemptNamespace(marker *pending.Failure) error {
	err := c.l1.EachKey(c.retrier.commands, func(keys []string) error {
		for batch := range slices.Chunk(keys, frame.MaxKeys) {
			for _, err := range c.resend(batch) {
				if err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err == nil { // other instances may hold entries that Redis no longer had
		err = c.l1.TellReset(c.retrier.commands)
	}
	if err != nil {
		return err
	}
	c.pending.ClearDirty(marker)
	c.ClearLocal()
	c.log.Warn("invalidated the whole namespace because its retry queue had overflowed", "limit", pending.MaxKeys)
	return nil
}

// resend invalidates keys in L1 and returns one error per key.
func (c *Cache) resend(keys []string) []error {
	errs := c.l1.Invalidate(c.retrier.commands, keys, c.remains())
	for i, err := range errs {
		if l1.Away(err) { // nothing was sent
			continue
		}
		c.counts.write(OpInvalidate, err == nil, err)
		c.exceptOwn(keys[i], err)
		if err == nil {
			c.counts.sent.Add(1)
			c.wroteNow(keys[i])
		}
	}
	return errs
}

// reschedule sets the time of the next attempt, or drops f after its last one.
func (c *Cache) reschedule(f *pending.Failure, err error) {
	c.retrier.lastErr.Store(&err)
	if l1.Away(err) && !f.LastTry() {
		c.pending.Away([]*pending.Failure{f})
		return
	}
	if dropped := c.pending.Failed([]*pending.Failure{f}); len(dropped) == 0 && c.notices.retrying.Due() {
		c.log.Warn("invalidations have not reached Redis; retrying", "pending", c.pending.Len(), "error", err)
	}
}

// drop counts invalidations that will not happen: other instances may serve the
// old value for what remains of its life in L1.
func (c *core) drop(keys int, why string) {
	if keys <= 0 {
		return
	}
	total := c.counts.dropped.Add(uint64(keys))
	if c.notices.dropped.Due() {
		c.log.Error("invalidations dropped", "keys", keys, "why", why, "so far", total)
	}
}
