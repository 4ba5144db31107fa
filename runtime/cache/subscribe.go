package cache

import (
	"context"

	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/entry"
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
