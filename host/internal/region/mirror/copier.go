package mirror

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/nsname"
)

const (
	copiesAtOnce    = 32
	copiesPerTenant = 4
	// batchTime is how long a pull waits for its copies before the next pull begins.
	batchTime = time.Second
)

// task copies the deployments of one namespace.
type task struct {
	name    nsname.Name
	run     func() error
	outcome *outcome // of its bucket
	started bool
}

// copier runs the tasks of all pulls. A task can outlast its pull, so that a slow download keeps no
// other tenant's deployments waiting. The zero value is ready.
type copier struct {
	tasks sync.WaitGroup

	mu       sync.Mutex
	running  []nsname.Name         // guarded by mu
	failures map[nsname.Name]error // guarded by mu; those that no pull has reported
	ended    chan struct{}         // guarded by mu; closed when the next task ends
}

// run sets the tasks' outcomes. After batchTime, those that have not begun or ended are pending.
func (c *copier) run(ctx context.Context, tasks []*task) {
	ctx, cancel := context.WithTimeout(ctx, batchTime)
	defer cancel()
	for ctx.Err() == nil {
		c.mu.Lock()
		tasks = slices.DeleteFunc(tasks, c.advanceLocked)
		if c.ended == nil {
			c.ended = make(chan struct{})
		}
		ended := c.ended
		c.mu.Unlock()
		if len(tasks) == 0 {
			return
		}
		select {
		case <-ended:
		case <-ctx.Done():
		}
	}
	for _, t := range tasks {
		t.outcome.pending = true
	}
}

// advanceLocked starts a task if it can, and reports whether the task has its result.
func (c *copier) advanceLocked(t *task) (done bool) {
	if err := c.failures[t.name]; err != nil {
		t.outcome.err = err
		delete(c.failures, t.name)
		return true
	}
	if slices.Contains(c.running, t.name) {
		return false
	}
	if t.started {
		return true
	}
	ofTenant := 0
	for _, name := range c.running {
		if name.Tenant == t.name.Tenant {
			ofTenant++
		}
	}
	if len(c.running) < copiesAtOnce && ofTenant < copiesPerTenant {
		t.started, c.running = true, append(c.running, t.name)
		c.tasks.Go(func() { c.end(t.name, t.run()) })
	}
	return false
}

func (c *copier) end(name nsname.Name, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running = slices.DeleteFunc(c.running, func(other nsname.Name) bool { return other == name })
	if err != nil {
		if c.failures == nil {
			c.failures = map[nsname.Name]error{}
		}
		c.failures[name] = err
	}
	if c.ended != nil {
		close(c.ended)
		c.ended = nil
	}
}

// forget drops the failure of a namespace that no pull will ask for.
func (c *copier) forget(name nsname.Name) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.failures, name)
}

// wait returns when all tasks have ended, and discards their failures. No pull may be running.
func (c *copier) wait() {
	c.tasks.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.failures)
}
