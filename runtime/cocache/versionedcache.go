package cocache

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/transaction"
)

// VersionedCache is a [Cache] that never replaces a value by an older version, in whatever
// order loads and puts arrive. Use it for a change stream, or if the loader reads a replica.
//
// An invalidated key keeps its version for CacheOptions.TombstoneTTL. A key whose value
// expires, or that Redis evicts, loses the version of that value.
type VersionedCache[V any] struct {
	reader[Versioned[V]]
	cache *cache.Versioned
	codec valueCodec[V]
}

// NewVersionedCache opens a cache like [NewCache]. cocache-run calls its type versioned-cache.
//
// A loaded value must have a version, or the load fails. If the key is already at a later
// version, the value is returned to its readers but not cached. load may also return a
// version with [ErrNotFound]. Without one, the missing key is always cached, so set
// opts.NotFoundTTL to [Off] if a replica may not have a new row yet.
func NewVersionedCache[V any](ctx context.Context, client *Client, name string,
	load func(ctx context.Context, key string) (Versioned[V], error), opts *CacheOptions[Versioned[V]]) (*VersionedCache[V], error) {
	opts = cmp.Or(opts, &CacheOptions[Versioned[V]]{})
	codec, err := newValueCodec[V](opts.Codec)
	if err != nil {
		return nil, fmt.Errorf("open namespace %q: %w", name, err)
	}
	versioned := versionedCodec[V]{codec}
	o, err := opts.untyped(client, name, newLoader(versioned, load, opts.LoadMany))
	if err != nil {
		return nil, err
	}
	c, err := openNamespace(ctx, client, o, func(ns *l1.Namespace, o cache.Options) (*cache.Versioned, error) {
		return cache.NewVersioned(ctx, ns, o)
	})
	if err != nil {
		return nil, err
	}
	return &VersionedCache[V]{reader[Versioned[V]]{client, c, versioned}, c, codec}, nil
}

// Get is like [Cache.Get], and also returns the version.
func (c *VersionedCache[V]) Get(ctx context.Context, key string) (Versioned[V], error) {
	return c.get(ctx, key)
}

// GetMany is like [Cache.GetMany], and also returns the versions.
func (c *VersionedCache[V]) GetMany(ctx context.Context, keys []string) (map[string]Versioned[V], error) {
	return c.getMany(ctx, keys)
}

// Put replaces the value of key in all processes. It returns [ErrNotNewer] if the key is at a
// later version, or holds another value with this one. Repeating a put therefore succeeds, and
// is safe after [ErrOutcomeUnknown]. Put fails if version is 0 or Redis is unavailable.
func (c *VersionedCache[V]) Put(ctx context.Context, key string, value V, version uint64) error {
	return c.PutTagged(ctx, key, value, version, nil)
}

// PutTagged is like Put for a value that has tags. It requires CacheOptions.Tags.
func (c *VersionedCache[V]) PutTagged(ctx context.Context, key string, value V, version uint64, tags []string) error {
	if c.client.closed.Load() {
		return ErrClosed
	}
	data, err := c.codec.encode(value)
	if err != nil {
		return err
	}
	return writeError(c.cache.PutIfNewer(ctx, key, data, version, cache.PutOptions{Tags: cache.NewTags(tags...)}))
}

// InvalidateOlder removes the value of key if it is older than version, and keeps older values
// from being cached for CacheOptions.TombstoneTTL. Call it with the version that you have written
// to the source. If the key is already at that version or a later one, it returns nil.
//
// Unlike Invalidate, it fails if Redis is unavailable. It is safe to repeat.
func (c *VersionedCache[V]) InvalidateOlder(ctx context.Context, key string, version uint64) error {
	if c.client.closed.Load() {
		return ErrClosed
	}
	if err := writeError(c.cache.InvalidateIfNewer(ctx, key, version)); !errors.Is(err, ErrNotNewer) {
		return err
	}
	return nil
}

// Invalidate is like [Cache.Invalidate]. The removed version may be cached again, but no older
// one. If the loader reads a replica, which may still have that version, use InvalidateOlder.
func (c *VersionedCache[V]) Invalidate(ctx context.Context, keys ...string) error {
	return c.client.invalidate(ctx, keyNoun, keys, c.cache.InvalidateAll)
}

// InvalidateAll is like [Cache.InvalidateAll]. It does not reset versions; see Purge.
func (c *VersionedCache[V]) InvalidateAll(ctx context.Context) error {
	return c.client.invalidateAll(ctx, c.cache.InvalidateEverything)
}

// InvalidatePrefixes is like [Cache.InvalidatePrefixes].
func (c *VersionedCache[V]) InvalidatePrefixes(ctx context.Context, prefixes ...string) error {
	return c.client.invalidate(ctx, prefixNoun, prefixes, c.cache.InvalidatePrefixes)
}

// InvalidateTags is like [Cache.InvalidateTags].
func (c *VersionedCache[V]) InvalidateTags(ctx context.Context, tags ...string) error {
	return c.client.invalidate(ctx, tagNoun, tags, c.cache.InvalidateTags)
}

// ExpireTags is like [Cache.ExpireTags].
func (c *VersionedCache[V]) ExpireTags(ctx context.Context, tags ...string) error {
	return c.client.invalidate(ctx, tagNoun, tags, c.cache.ExpireTags)
}

// Purge removes key and forgets its version, so that any version may follow. Use it if the
// source's versions start again. It fails if Redis is unavailable.
func (c *VersionedCache[V]) Purge(ctx context.Context, key string) error {
	if c.client.closed.Load() {
		return ErrClosed
	}
	return writeError(c.cache.Purge(ctx, key))
}

func (c *VersionedCache[V]) untyped() transaction.Invalidator { return c.cache }
