package l1

import (
	"context"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/internal/broadcast"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// Channel is where the namespace's invalidations are published.
func (n *Namespace) Channel() string { return n.publisher.Channel }

// Join publishes a frame without keys to test the permission to publish. Unless Redis rejects it,
// the client's heartbeats include the namespace from then on.
func (n *Namespace) Join(ctx context.Context) error { return n.publisher.Join(ctx) }

// Leave announces that this node will publish nothing more in the namespace.
func (n *Namespace) Leave(ctx context.Context) {
	n.client.sweeper.forget(n)
	n.publisher.Leave(ctx)
}

// Tell makes every other instance drop its local entry for a key. A forced reload needs it, because
// a fill publishes nothing.
func (n *Namespace) Tell(ctx context.Context, key string) error { return n.publisher.Publish(ctx, key) }

// TellReset makes every instance, including this one, drop all its local entries. It is the last
// step of a sweep, and a cache that loses it in a failover is swept again.
func (n *Namespace) TellReset(ctx context.Context) error {
	n.recent.AddSweep()
	return n.publisher.Reset(ctx)
}

// Pulse returns the latest pulse that this client published through a server, or nil before the
// first. The server is "" unless channels are sharded.
func (c *Client) Pulse(server string) *frame.Pulse { return c.broadcaster.Pulse(server) }

// PulseChannel returns this client's private channel and the node that it publishes as there.
// Package channel calls it; applications need not.
func (c *Client) PulseChannel() (channel string, node entry.NodeID) {
	return c.broadcaster.PulseChannel()
}

// UsePulseChannel moves the pulse to the private channel, or back to the namespace that was
// opened first. Package channel calls it; applications need not.
func (c *Client) UsePulseChannel(use bool) { c.broadcaster.UsePulseChannel(use) }

// StartFleetPulse publishes a pulse, in a cluster, on a channel that all clients can subscribe to,
// until stop is called. Programs that use TransientNamespace need it; others do not.
func (c *Client) StartFleetPulse(node entry.NodeID) (channel string, stop func(context.Context)) {
	p := c.broadcaster.StartFleetPulse(node)
	return p.Channel, p.Leave
}

func (c *Client) broadcastOptions() broadcast.Options {
	return broadcast.Options{
		KeyPrefix:       c.opts.KeyPrefix,
		Sharded:         c.opts.Sharded,
		Timeout:         c.opts.CommandTimeout,
		Heartbeat:       c.opts.Heartbeat,
		Logger:          c.opts.Logger,
		ModeOf:          func(conn *transport.Conn) *broadcast.Mode { return sessionOf(conn).publishMode },
		WrapUnpublished: func(op string, cause error) error { return &Error{Op: op, OutcomeUnknown: true, Err: cause} },
	}
}

// newWrite returns a call of a script that changes keys and publishes their invalidation.
func (n *Namespace) newWrite(s *script.Script, keys []string, args ...string) broadcast.Write {
	return broadcast.Write{Call: s.Call(n.keys(keys...), args...), FrameKeys: keys}
}

// newPut is newWrite for a script that stores e, whose tail is among args.
func (n *Namespace) newPut(s *script.Script, key string, e written, args ...string) broadcast.Write {
	w := n.newWrite(s, []string{key}, args...)
	w.Call = w.WithDraft(e.draft)
	return w
}
