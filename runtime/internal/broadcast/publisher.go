package broadcast

import (
	"context"
	"errors"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// Publisher publishes one node's frames on one namespace's channel. It is safe for concurrent use.
type Publisher struct {
	Channel string
	Node    entry.NodeID
	Sender  *frame.Sender // numbers the frames
	// Transient means that other instances may not subscribe to the channel, so that it carries
	// the pulse only if no other can. It must be set before Join.
	Transient bool

	owner     *Broadcaster
	bulk      transport.BulkLimiter
	writes    script.Coalescer[Write]
	fleet     bool // see StartFleetPulse
	wasSteady bool // in its last announcement; used only by the heartbeat
}

// NewPublisher returns a publisher whose writes are limited by bulk.
func (b *Broadcaster) NewPublisher(namespace string, node entry.NodeID, bulk transport.BulkLimiter) *Publisher {
	p := &Publisher{Channel: b.opts.KeyPrefix + "inv:" + namespace, Node: node, Sender: frame.NewSender(time.Now()), owner: b, bulk: bulk}
	p.writes.Eager = true // a wait for the previous batch would double the latency of a distant Redis
	return p
}

// StartFleetPulse returns a publisher that, in a cluster, sends an additional pulse on a channel that
// all instances share. It does not replace the other pulse.
func (b *Broadcaster) StartFleetPulse(node entry.NodeID) *Publisher {
	p := b.NewPublisher("!pulse", node, transport.BulkLimiter{})
	p.fleet = true
	b.add(p)
	return p
}

// Join publishes a frame without keys to test the permission to publish. Unless Redis rejects it,
// the heartbeats include p from then on.
func (p *Publisher) Join(ctx context.Context) error {
	release := p.owner.acquireSlot(ctx)
	defer release()
	err := p.Publish(ctx)
	if !transport.Classify(err).Replied {
		p.owner.add(p)
	}
	return err
}

// Leave announces that no more frames will come from p, if it has joined.
func (p *Publisher) Leave(ctx context.Context) {
	release := p.owner.acquireSlot(ctx)
	defer release()
	if !p.owner.remove(p) {
		return
	}
	number, a, _, fits := p.Sender.Announcement(time.Now())
	if a.Goodbye = true; !fits {
		a.Unpublished = nil // Subscribers then reset, and still forget this node.
	}
	err := p.send(ctx, string(frame.Append(nil, frame.Frame{Sender: p.Node, Number: number, Announcement: &a})))[0]
	if err != nil && !errors.Is(err, transport.ErrNotConnected) && !errors.Is(err, transport.ErrCircuitOpen) {
		p.owner.opts.Logger.Warn("failed to announce shutdown on the invalidation channel", "channel", p.Channel, "error", err)
	}
}

// Publish makes the other instances drop their local entries for keys.
func (p *Publisher) Publish(ctx context.Context, keys ...string) error {
	return p.sendFrame(ctx, p.nextFrame(keys))
}

// Reset makes every instance, including this one, drop all its local entries.
func (p *Publisher) Reset(ctx context.Context) error {
	number, _, _, _ := p.Sender.Announcement(time.Now())
	return p.send(ctx, string(frame.AppendReset(nil, p.Node, number)))[0]
}

// numbered is an encoded frame. Announcements stop at its number until Sender has its outcome.
type numbered struct {
	number  uint64
	payload string
}

func (p *Publisher) nextFrame(keys []string) numbered {
	number := p.Sender.Next()
	return numbered{number, string(frame.Append(nil, frame.Frame{Sender: p.Node, Number: number, Keys: keys}))}
}

// sendFrame publishes f and records the outcome.
func (p *Publisher) sendFrame(ctx context.Context, f numbered) error {
	err := p.send(ctx, f.payload)[0]
	p.Sender.Told(f.number, err == nil)
	return err
}

// send publishes payloads in one round trip.
func (p *Publisher) send(ctx context.Context, payloads ...string) []error {
	messages := make([]transport.Message, len(payloads))
	for i, payload := range payloads {
		messages[i] = transport.Message{Channel: p.Channel, Payload: payload}
	}
	return p.owner.client.Publish(ctx, messages)
}
