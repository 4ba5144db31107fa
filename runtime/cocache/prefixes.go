package cocache

import "context"

// InvalidatePrefixes invalidates every key that starts with one of the prefixes, and the values
// that depend on those keys. It has the guarantees of Invalidate, also for running loads, and does
// not wait for a scan of Redis. A prefix is text, not a pattern. An empty one is an error; use
// [Cache.InvalidateAll] instead.
func (c *Cache[V]) InvalidatePrefixes(ctx context.Context, prefixes ...string) error {
	return c.client.invalidate(ctx, prefixNoun, prefixes, c.cache.InvalidatePrefixes)
}
