package cocache

import (
	"context"

	"github.com/cocache/cocache/runtime/cache"
)

// invalidate passes keys, tags or prefixes to send, and summarizes the failures.
func (c *Client) invalidate(ctx context.Context, kind noun, names []string, send func(context.Context, []string) []cache.Invalidation) error {
	if c.closed.Load() {
		return ErrClosed
	}
	failed := keyErrors{noun: kind}
	for i, outcome := range send(ctx, names) {
		if outcome.Err != nil {
			failed.add(names[i], writeError(outcome.Err))
		}
	}
	return failed.err()
}

func (c *Client) invalidateAll(ctx context.Context, send func(context.Context) (keys int, err error)) error {
	if c.closed.Load() {
		return ErrClosed
	}
	_, err := send(ctx)
	return writeError(err)
}
