package l1

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/runtime/stack"
)

// gathering is glances that go in one trip.
type gathering struct {
	of      *Namespace
	keys    []string      // guarded by crowd.mu while it is open
	most    int           // bytes of an entry that are seen
	done    chan struct{} // closed once the fields below are set
	replies []reply       // nil: it was not sent
	errs    []error
}

func (n *Namespace) gathering(keys []string, most int) *gathering {
	return &gathering{of: n, keys: keys, most: most, done: make(chan struct{})}
}

// send makes the trip, and answers how much it brought.
func (g *gathering) send(ctx context.Context) (bytes int64) {
	calls, full, last := make([]call, len(g.keys)), g.of.keys(g.keys...), []string{strconv.Itoa(g.most)}
	for i := range calls {
		calls[i] = call{glanceScript, full[i : i+1], last}
	}
	g.replies, g.errs = g.of.do(ctx, 0, calls...)
	for i := range g.replies {
		bytes += int64(len(g.replies[i].content))
	}
	return bytes
}

// sendOfCrowd is send for readers of single keys, who then leave the crowd and are told.
func (g *gathering) sendOfCrowd(ctx context.Context) {
	g.send(ctx)
	g.of.crowd.size.Add(-int32(len(g.keys)))
	close(g.done)
}

// onBehalf sends for a reader: on his own goroutine only if he cannot leave. The library would not let him
// leave a quiet connection before his deadline, and close it then.
func (c *Client) onBehalf(reader context.Context, send func(context.Context)) {
	if reader.Done() == nil {
		send(reader)
		return
	}
	c.aside(send)
}

// aside sends in no reader's name.
func (c *Client) aside(send func(context.Context)) {
	if !c.background(func(ctx context.Context) { stack.Grow(); send(ctx) }) {
		send(c.life) // which fails
	}
}

// keysPerGathering of several readers are enough to share the cost of a trip, and so few that the
// readers of one have something to do while Redis answers the next.
const keysPerGathering = 32

// crowd is those who glance at a namespace's keys, each at one.
type crowd struct {
	size atomic.Int32
	mu   sync.Mutex
	open *gathering // guarded by mu; not sent yet; nil: none
}

// join adds a key to the open gathering; who is its first has to send it.
func (n *Namespace) join(key string) Glance {
	c := &n.crowd
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil || len(c.open.keys) == keysPerGathering {
		c.open = n.gathering(make([]string, 0, min(c.size.Load(), keysPerGathering)), bulkFrom)
	}
	c.open.keys = append(c.open.keys, key)
	return Glance{c.open, len(c.open.keys) - 1}
}

// shut lets nobody join any more: a reader gets no answer to a question from before it came (I17).
func (c *crowd) shut(g *gathering) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == g {
		c.open = nil
	}
}
