package l1

import (
	"context"
	"time"
)

// Most trips to Redis share a few connections, and there each waits for all that was sent
// before it. So one that is long takes a connection of its own, and a namespace has one of
// these at a time: what one tenant moves holds up no other's trips, and says nothing of
// whether Redis answers.
const (
	bulkFrom      = 256 << 10        // bytes of a trip, sent or awaited, that make it long
	bulkPerTenant = 1                // long trips of a namespace at a time: Redis does one after the other anyway
	bulkTrips     = 16               // of all namespaces
	keepBulk      = 10 * time.Second // how long their connections wait for another
	shortAnswer   = 4 << 10          // bytes that a key may be answered with however many are read in one trip
)

// A trip has one command timeout for each MiB begun, up to a limit.
const (
	bytesPerTimeout = 1 << 20
	mostTimeouts    = 32
)

func (c *Client) timeout(bytes int) time.Duration {
	return time.Duration(min(1+bytes/bytesPerTimeout, mostTimeouts)) * c.opts.CommandTimeout
}

// places bounds how many do something at the same time.
type places chan struct{}

// enter waits for a place until ctx ends.
func (p places) enter(ctx context.Context) error {
	select {
	case p <- struct{}{}:
		return nil
	case <-ctx.Done():
		return notSent(ctx)
	}
}

func (p places) leave() { <-p }

// begin waits until a trip of so many bytes may be sent; the caller tells when it has ended.
func (n *Namespace) begin(ctx context.Context, bytes int) (end func(), err error) {
	if bytes < bulkFrom {
		return func() {}, nil
	}
	if err := n.bulk.enter(ctx); err != nil {
		return nil, err
	}
	if err := n.client.bulk.enter(ctx); err != nil {
		n.bulk.leave()
		return nil, err
	}
	return func() {
		n.client.bulk.leave()
		n.bulk.leave()
	}, nil
}

// do runs calls in one round trip, whose answers are about so long.
func (n *Namespace) do(ctx context.Context, answers int, calls ...call) ([]reply, []error) {
	bytes := max(answers, size(calls))
	end, err := n.begin(ctx, bytes)
	if err != nil {
		return make([]reply, len(calls)), failures(calls, err)
	}
	defer end()
	replies, errs := n.client.do(ctx, bytes, calls...)
	n.client.noteOrphans(calls, errs)
	return replies, errs
}

// one is do for a single call with a short answer.
func (n *Namespace) one(ctx context.Context, c call) (reply, error) {
	replies, errs := n.do(ctx, 0, c)
	return replies[0], errs[0]
}

// size is how many bytes calls send.
func size(calls []call) (bytes int) {
	for _, c := range calls {
		bytes += length(c.keys) + length(c.args)
	}
	return bytes
}

func length(texts []string) (bytes int) {
	for _, text := range texts {
		bytes += len(text)
	}
	return bytes
}
