package l1

import (
	"context"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/runtime/stack"
)

// gathering is glances that go in one trip.
type gathering struct {
	keys    []string      // guarded by crowd.mu while it is open
	most    int           // bytes of an entry that are seen
	done    chan struct{} // closed once the fields below are set
	replies []reply
	errs    []error
}

// keysPerGathering of several readers are enough to share the cost of a trip, and so few that the
// readers of one have something to do while Redis answers the next.
const keysPerGathering = 32

// gather glances at a key together with the readers who are ready to run; nobody waits for others to
// come. In a cluster each goes alone, or one silent master would hold up all. Nil: ctx ended first.
func (n *Namespace) gather(ctx context.Context, key string) (g *gathering, at int) {
	defer n.crowd.size.Add(-1)
	if n.crowd.size.Add(1) == 1 || n.client.Cluster() {
		return n.alone(ctx, []string{key}), 0
	}
	g, at = n.crowd.join(key)
	if at == 0 {
		n.sendAside(g, func(g *gathering) {
			runtime.Gosched()
			n.crowd.shut(g)
		})
	}
	return g.answered(ctx), at
}

// alone glances at the keys of one reader. Nil: ctx ended first.
func (n *Namespace) alone(ctx context.Context, keys []string) *gathering {
	g := &gathering{keys: keys, most: longestOf(len(keys)), done: make(chan struct{})}
	if ctx.Done() == nil {
		n.send(ctx, g)
		return g
	}
	n.sendAside(g, func(*gathering) {})
	return g.answered(ctx)
}

// sendAside sends in no reader's name: the library would not let him leave a quiet connection
// before his deadline, and close it then.
func (n *Namespace) sendAside(g *gathering, first func(*gathering)) {
	send := func(ctx context.Context) {
		stack.Grow()
		first(g)
		n.send(ctx, g)
	}
	if !n.client.background(send) {
		send(n.client.life) // which fails
	}
}

func (n *Namespace) send(ctx context.Context, g *gathering) {
	calls, full, last := make([]call, len(g.keys)), n.keys(g.keys...), []string{strconv.Itoa(g.most)}
	for i := range calls {
		calls[i] = call{glanceScript, full[i : i+1], last}
	}
	g.replies, g.errs = n.do(ctx, 0, calls...)
	close(g.done)
}

// answered waits for the answers; nil if ctx ends first.
func (g *gathering) answered(ctx context.Context) *gathering {
	select {
	case <-g.done:
		return g
	case <-ctx.Done():
		return nil
	}
}

// crowd is those who glance at a namespace's keys, each at one.
type crowd struct {
	size atomic.Int32
	mu   sync.Mutex
	open *gathering // guarded by mu; not sent yet; nil: none
}

// join adds a key to the open gathering; who is its first has to send it.
func (c *crowd) join(key string) (g *gathering, at int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil || len(c.open.keys) == keysPerGathering {
		c.open = &gathering{keys: make([]string, 0, min(c.size.Load(), keysPerGathering)), most: bulkFrom, done: make(chan struct{})}
	}
	c.open.keys = append(c.open.keys, key)
	return c.open, len(c.open.keys) - 1
}

// shut lets nobody join any more: a reader gets no answer to a question from before it came (I17).
func (c *crowd) shut(g *gathering) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == g {
		c.open = nil
	}
}
