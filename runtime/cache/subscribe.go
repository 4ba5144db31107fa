package cache

import (
	"context"

	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/frame"
)

// deferringFeed is a Feed that can put off a subscription; *channel.Subscriber is one.
type deferringFeed interface {
	Defer(channel string, node entry.NodeID, h channel.Handler) error
	Activate(ctx context.Context, channel string)
}

// addToFeed subscribes now, or leaves that to subscribe if lazy is set and the feed supports it.
func (c *core) addToFeed(ctx context.Context, lazy bool) error {
	if feed, ok := c.feed.(deferringFeed); ok && lazy {
		c.dormant.Store(true)
		return feed.Defer(c.l1.Channel(), c.node, handler{c})
	}
	return c.feed.Add(ctx, c.l1.Channel(), c.node, handler{c})
}

// subscribe must precede every read of L1 whose result can enter L2, in this namespace or in
// one that depends on it (I25).
//
// No such read has begun while the namespace is dormant, so resets are skipped, and the first
// read's result is kept. If the wait ends without a confirmation, the namespace stops being
// dormant all the same. The confirmation then resets it and outdates the stamps taken meanwhile.
func (c *core) subscribe(ctx context.Context) {
	if c.dormant.Load() {
		c.feed.(deferringFeed).Activate(ctx, c.l1.Channel())
		c.dormant.Store(false)
	}
}

// handler is what the feed sees of a namespace.
type handler struct{ c *core }

// Changed is the second half of another instance's write: bump, then evict. A
// node's own messages say nothing new, because its writer has bumped and
// evicted after the script already; unless that writer did not learn whether
// the script ran.
func (h handler) Changed(f frame.Frame) {
	for _, key := range f.Keys {
		if f.Sender != h.c.node || h.c.own.counts(key) {
			h.c.l2.Invalidate(key)
		}
	}
	if f.Sender != h.c.node && len(f.Keys) > 0 { // last, so that a counted frame has taken effect
		h.c.counts.received.Add(1)
	}
}

func (h handler) Reset(cause channel.Cause) {
	if !h.c.dormant.Load() { // see subscribe
		h.c.reset(cause)
	}
}
