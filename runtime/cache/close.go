package cache

import (
	"context"
	"fmt"
	"time"
)

// Close stops the background work, waits until ctx ends for what is under way,
// and gives up the subscription. Loads that are still running then are cut
// short, so that their leases do not outlive them, and it is an error.
// Pending invalidations get one more attempt; use Retire to keep retrying them.
func (c *core) Close(ctx context.Context) error {
	c.refuseWork()
	c.tiers.Retrier.Stop()
	c.tiers.Retrier.Flush(ctx)
	return c.shutDown(ctx)
}

// refuseWork stops refreshes and rejects new loads and retries.
func (c *core) refuseWork() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.tiers.Retrier.Seal()
	c.stop()
}

// shutDown waits for running tasks and releases everything but the retrier.
func (c *core) shutDown(ctx context.Context) error {
	idle := make(chan struct{})
	go func() { c.tasks.Wait(); close(idle) }()
	var err error
	select {
	case <-idle:
	case <-ctx.Done():
		if running, queued := c.limiter.Usage(); running+queued > 0 {
			err = fmt.Errorf("close namespace %s: %d loads are still running: %w", c.name, running+queued, ctx.Err())
		}
		c.loads.Cancel(nil)
		select {
		case <-idle:
		case <-time.After(closeGrace):
		}
	}
	c.loads.Cancel(nil)
	c.tiers.Leave(context.WithoutCancel(ctx))
	return err
}

// closeGrace is how long a canceled load has to end and release its lease.
const closeGrace = time.Second

// enter counts the caller among the tasks that Close waits for, until it calls tasks.Done.
// It returns false if the namespace is closed.
func (c *core) enter() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.tasks.Add(1)
	}
	return !c.closed
}

// start runs task on a goroutine that Close waits for; false when closed.
func (c *core) start(task func()) bool {
	if !c.enter() {
		return false
	}
	go func() {
		defer c.tasks.Done()
		task()
	}()
	return true
}
