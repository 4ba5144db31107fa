package l1

import (
	"context"
	"iter"

	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/internal/transport"
)

const (
	keysPerTrip = transport.BatchCommands
	bulkFrom    = transport.BulkBytes
	shortAnswer = 4 << 10 // the entry size that a batch read returns inline however many keys it has
)

// one runs a single call that has a small reply.
func (n *Namespace) one(ctx context.Context, c script.Call) (script.Reply, error) {
	replies, errs := n.do(ctx, 0, c)
	return replies[0], errs[0]
}

// coalesced is like one, but may share the round trip with concurrent calls, and then outlasts the
// cancellation of ctx.
func (n *Namespace) coalesced(ctx context.Context, c script.Call) (script.Reply, error) {
	return n.calls.Run(ctx, n.client.redis, c, script.Size(c), func(ctx context.Context, calls []script.Call) ([]script.Reply, []error) {
		return n.do(ctx, 0, calls...)
	})
}

// do runs calls in one round trip, and schedules the release of leases that failures leave behind.
func (n *Namespace) do(ctx context.Context, replyBytes int, calls ...script.Call) ([]script.Reply, []error) {
	bytes := max(replyBytes, script.Size(calls...))
	release, err := n.bulk.Acquire(ctx, bytes)
	if err != nil {
		return transport.FailAll[script.Reply](n.client.redis, calls, err)
	}
	defer release()
	replies, errs := script.Run(ctx, n.client.redis, bytes, calls)
	n.client.orphans.Track(calls, errs)
	return replies, errs
}

// each runs calls that have small replies, keysPerTrip in a round trip, and yields their outcomes
// in order.
func (n *Namespace) each(ctx context.Context, calls []script.Call) iter.Seq2[script.Reply, error] {
	return func(yield func(script.Reply, error) bool) {
		for start := 0; start < len(calls); start += keysPerTrip {
			replies, errs := n.do(ctx, 0, calls[start:min(start+keysPerTrip, len(calls))]...)
			for i, r := range replies {
				if !yield(r, errs[i]) {
					return
				}
			}
		}
	}
}
