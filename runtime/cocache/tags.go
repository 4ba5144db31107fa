package cocache

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/cocache/cocache/runtime/cache"
)

// AddTags attaches tags to the result that a loader is about to return for key, whether
// that is a value or [ErrNotFound]. ctx must derive from the loader's context, and the
// cache must set CacheOptions.Tags. Outside a loader, AddTags does nothing.
//
// The load fails if it was not asked for key, or if a tag is empty. A result with more than
// 4,096 distinct tags, or with one longer than 256 bytes, is returned but not cached.
func AddTags(ctx context.Context, key string, tags []string) {
	added, ok := ctx.Value(addedTagsKey{}).(*addedTags)
	if !ok {
		return
	}
	added.mu.Lock()
	defer added.mu.Unlock()
	if added.byKey == nil {
		added.byKey = map[string][]string{}
	}
	added.byKey[key] = append(added.byKey[key], tags...)
}

type addedTagsKey struct{}

// addedTags collects the tags of one loader call.
type addedTags struct {
	mu    sync.Mutex
	byKey map[string][]string
}

func collectTags(ctx context.Context) (context.Context, *addedTags) {
	added := new(addedTags)
	return context.WithValue(ctx, addedTagsKey{}, added), added
}

// of returns the tags by key. Tags for any other key are an error, because the entry that
// they were meant for would miss its invalidations.
func (a *addedTags) of(keys ...string) (map[string][]string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for key := range a.byKey {
		if !slices.Contains(keys, key) {
			return nil, fmt.Errorf("AddTags was called for key %.100q, which is not being loaded", key)
		}
	}
	return maps.Clone(a.byKey), nil
}

// PutTagged is like Put for a value that has tags. It requires CacheOptions.Tags.
func (c *Cache[V]) PutTagged(ctx context.Context, key string, value V, tags []string) error {
	if c.client.closed.Load() {
		return ErrClosed
	}
	data, err := c.codec.encode(value)
	if err != nil {
		return err
	}
	return writeError(c.cache.Put(ctx, key, data, cache.PutOptions{Tags: cache.NewTags(tags...)}))
}

// InvalidateTags invalidates every key that has one of the tags, and the values that depend
// on those keys. It has the guarantees of Invalidate, also for running loads, and its cost
// does not depend on the number of keys. It requires CacheOptions.Tags.
func (c *Cache[V]) InvalidateTags(ctx context.Context, tags ...string) error {
	return c.client.invalidate(ctx, tagNoun, tags, c.cache.InvalidateTags)
}

// ExpireTags makes every value that has one of the tags expire now, and the values that depend
// on those. Within CacheOptions.StaleWhileRevalidate, readers get the old value while one load
// renews it, and within CacheOptions.StaleIfError, they get it if that load fails. Without
// either, the effect is that of InvalidateTags. A load that began earlier is not cached.
//
// Use InvalidateTags for data that was deleted, or that readers may no longer see.
func (c *Cache[V]) ExpireTags(ctx context.Context, tags ...string) error {
	return c.client.invalidate(ctx, tagNoun, tags, c.cache.ExpireTags)
}
