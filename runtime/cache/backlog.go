package cache

import (
	"context"
)

// Backlog is the set of invalidations that a namespace has accepted and Redis has
// not yet carried out. It is safe for concurrent use.
type Backlog struct{ c *core }

// BacklogOf returns a live view of the backlog of s.
func BacklogOf(s Space) Backlog { return Backlog{s.view().core} }

// Retire closes s like Close, but keeps retrying its backlog. The caller must call
// Flush on the result, even after an error, before it closes the Redis client.
func Retire(ctx context.Context, s Space) (Backlog, error) {
	b := BacklogOf(s)
	b.c.refuseWork()
	return b, b.c.shutDown(ctx)
}

// Len returns the number of pending keys, plus one if the queue has overflowed
// and the whole namespace has yet to be invalidated.
func (b Backlog) Len() int { return b.c.pending.Len() }

// Err returns the error of the last failed retry. It returns nil if nothing is
// pending or no retry has failed yet.
func (b Backlog) Err() error { return b.c.tiers.Retrier.Err() }

// Flush waits until the backlog of a retired namespace is empty. If ctx ends first,
// each invalidation is tried once more; those that fail are logged and counted in
// Stats.Dropped.
func (b Backlog) Flush(ctx context.Context) { b.c.tiers.Retrier.Wait(ctx) }

// CopyTo queues the backlog in s too, so that s does not read invalidated values
// from Redis. s must be a cache with the same name that has not served a read yet.
func (b Backlog) CopyTo(s Space) {
	to := s.view().tiers.Retrier
	keys, dirty := b.c.pending.Snapshot()
	for _, key := range keys {
		to.Add(key)
	}
	if dirty {
		to.AddNamespace()
	}
}
