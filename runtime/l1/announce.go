package l1

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/runtime/audit"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/internal/topology"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// announcer announces at each heartbeat what the client's namespaces have published,
// so that those who hear it know what they should have heard.
type announcer struct {
	mu         sync.Mutex
	namespaces []*Namespace                     // guarded by mu; the first of each server is a steady one
	pulses     map[string]*audit.Pulse          // guarded by mu; by server
	refused    bool                             // of announceAll alone; the server said no the last time
	shards     atomic.Pointer[topology.SlotMap] // of sharded channels; nil: there are none, or none are known

	private    *Namespace // guarded by mu; has only a channel, for the pulse
	usePrivate bool       // guarded by mu

	slots chan struct{} // holds one for each Join or Leave in progress
}

// announcerSlots keeps thousands of namespaces that open or close at once from exceeding the
// command timeout.
const announcerSlots = 256

// slotPatience is how many command timeouts Join and Leave wait for a slot. While Redis does not
// answer, each slot is held for a whole timeout, and the queue would outlast the shutdown timeout.
const slotPatience = 5

// acquireSlot waits for a slot. The caller proceeds without one when ctx or the patience ends.
func (c *Client) acquireSlot(ctx context.Context) (release func()) {
	select {
	case c.announcer.slots <- struct{}{}:
		return func() { <-c.announcer.slots }
	case <-time.After(slotPatience * c.opts.CommandTimeout):
	case <-ctx.Done():
	}
	return func() {}
}

// Pulse is the latest sign of life of this client that was published over a server, or over
// any if that is ""; nil before the first.
func (c *Client) Pulse(server string) *audit.Pulse {
	c.announcer.mu.Lock()
	defer c.announcer.mu.Unlock()
	return c.announcer.pulses[server]
}

// Join publishes a frame without keys, to learn whether this node may publish at
// all, and has it announced from then on, unless the server says no.
func (n *Namespace) Join(ctx context.Context) error {
	release := n.client.acquireSlot(ctx)
	defer release()
	number, message := n.nextFrame()
	err := n.client.publish(ctx, n.channel, message)[0]
	n.sender.Told(number, err == nil)
	if err != nil && answered(err) {
		return err
	}
	n.client.announcer.add(n)
	return err
}

// Tell makes every other instance drop its copy of a key that was filled anew: a fill
// tells nobody.
func (n *Namespace) Tell(ctx context.Context, key string) error {
	number, message := n.nextFrame(key)
	err := n.client.publish(ctx, n.channel, message)[0]
	n.sender.Told(number, err == nil)
	return err
}

// Leave says goodbye: nothing more comes from this node.
func (n *Namespace) Leave(ctx context.Context) {
	release := n.client.acquireSlot(ctx)
	defer release()
	if !n.client.announcer.remove(n) {
		return
	}
	number, a, _, fits := n.sender.Announcement(time.Now())
	if a.Goodbye = true; !fits {
		a.Unpublished = nil // they reset for it, and forget this node all the same
	}
	message := string(frame.Append(nil, frame.Frame{Sender: n.node, Number: number, Announcement: &a}))
	if err := n.client.publish(ctx, n.channel, message)[0]; err != nil && !Away(err) {
		n.client.opts.Logger.Warn("failed to announce shutdown on the invalidation channel", "channel", n.channel, "error", err)
	}
}

// server is the one of a sharded channel, "" for others.
func (a *announcer) server(channel string) string {
	if s := a.shards.Load(); s != nil {
		return s.Primary(channel)
	}
	return ""
}

func (a *announcer) add(n *Namespace) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.namespaces = append(a.namespaces, n)
}

func (a *announcer) remove(n *Namespace) (was bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	at := slices.Index(a.namespaces, n)
	if at < 0 {
		return false
	}
	a.namespaces = slices.Delete(a.namespaces, at, at+1)
	return true
}

func (a *announcer) all() []*Namespace {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.usePrivate { // it comes first, so it carries the pulse
		return append([]*Namespace{a.private}, a.namespaces...)
	}
	return slices.Clone(a.namespaces)
}

// announceAlways announces until ctx ends.
func (c *Client) announceAlways(ctx context.Context) {
	heartbeat := time.NewTicker(c.opts.Heartbeat)
	defer heartbeat.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-heartbeat.C:
			c.announceAll(ctx)
			c.retryPublishProbe(ctx)
		}
	}
}

// announcement is one namespace's at one heartbeat.
type announcement struct {
	*Namespace
	number uint64
	resets bool   // it says that anything may have changed
	server string // of the channel
	steady bool
}

// announcementsPerTrip bounds what is sent at once.
const announcementsPerTrip = 512

// announceAll says what every namespace has to say; the first on each server, which is the
// private channel or else the one that joined before all others, says something at every
// heartbeat. What could not be sent is said at the next.
func (c *Client) announceAll(ctx context.Context) {
	now := time.Now()
	led := map[string]bool{} // by server
	var said []announcement
	var messages []transport.Message
	for _, n := range c.announcer.all() {
		number, a, moved, fits := n.sender.Announcement(now)
		server := c.announcer.server(n.channel)
		steady := !led[server]
		led[server] = true
		if !moved && !steady && !n.saidSteady {
			n.sender.Announced(number, now)
			continue
		}
		message := frame.AppendReset(nil, n.node, number)
		if a.Steady = steady; fits {
			message = frame.Append(nil, frame.Frame{Sender: n.node, Number: number, Announcement: &a})
		}
		said = append(said, announcement{n, number, !fits, server, steady})
		messages = append(messages, transport.Message{Channel: n.channel, Payload: string(message)})
	}
	var refusal error
	for start := 0; start < len(said); start += announcementsPerTrip {
		end := min(start+announcementsPerTrip, len(said))
		sent := time.Now()
		for i, err := range c.redis.Publish(ctx, messages[start:end]) {
			if c.announced(said[start+i], sent, err); answered(err) {
				refusal = err
			}
		}
	}
	if refusal != nil && !c.announcer.refused {
		c.opts.Logger.Warn("failed to publish the heartbeat; other instances may not detect lost invalidations", "error", refusal)
	}
	c.announcer.refused = refusal != nil
}

// announced: a reset is followed by a proper announcement at the next heartbeat.
func (c *Client) announced(a announcement, sent time.Time, err error) {
	switch {
	case err != nil:
		return
	case a.resets:
		a.sender.Forgiven(a.number)
	default:
		a.sender.Announced(a.number, sent)
	}
	if a.resets { // which is not heard as a pulse
		return
	}
	if a.saidSteady = a.steady; a.steady {
		c.announcer.mu.Lock()
		defer c.announcer.mu.Unlock()
		c.announcer.pulses[a.server] = &audit.Pulse{Channel: a.channel, Node: a.node, At: sent}
	}
}
