package cocache

import "context"

// InvalidatePrefixes invalidates every key that starts with one of the prefixes, and the values
// that depend on those keys. It has the guarantees of Invalidate, also for running loads, and does
// not wait for a scan of Redis. A prefix is text, not a pattern. An empty one is an error; use
// [Cache.InvalidateAll] instead.
func (c *Cache[V]) InvalidatePrefixes(ctx context.Context, prefixes ...string) error {
	if c.client.closed.Load() {
		return ErrClosed
	}
	failed := keyErrors{noun: "prefix", nouns: "prefixes"}
	for i, outcome := range c.cache.InvalidatePrefixes(ctx, prefixes) {
		if outcome.Err != nil {
			failed.add(prefixes[i], writeError(outcome.Err))
		}
	}
	return failed.err()
}
