package script

import (
	"context"

	"github.com/cocache/cocache/runtime/internal/coalesce"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// maxCoalescedBytes is the size of the largest call that shares a round trip.
const maxCoalescedBytes = 4 << 10

// Coalescer lets concurrent calls share a round trip. The zero value is ready for concurrent use.
type Coalescer[C any] struct{ coalesce.Pacer[C, Reply] }

// Run passes a call of the given size to run, alone or with others. All callers must pass an equivalent run.
// A shared round trip outlasts the cancellation of ctx. Calls stay alone in a cluster, where one unresponsive
// primary would delay them all, and if they are large or have their own deadline.
func (c *Coalescer[C]) Run(ctx context.Context, client *transport.Client, call C, bytes int, run func(context.Context, []C) ([]Reply, []error)) (Reply, error) {
	_, hasDeadline := ctx.Deadline()
	share := !hasDeadline && ctx.Err() == nil && bytes <= maxCoalescedBytes && !client.IsCluster()
	b, index := c.Join(call, share)
	if index == 0 {
		if b.Shared {
			ctx = context.Background()
		}
		c.Send(b, func(calls []C) ([]Reply, []error) { return run(ctx, calls) })
	}
	<-b.Done
	return b.Results[index], b.Errs[index]
}
