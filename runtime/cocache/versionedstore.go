package cocache

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/store"
)

// VersionedStore is a [Store] that keeps the latest version of each key, in whatever order
// the writes arrive. Put and Delete are safe to repeat after [ErrOutcomeUnknown].
//
// A deleted key keeps its version for StoreOptions.TombstoneTTL. A key whose value expires
// loses the version of that value.
type VersionedStore[V any] struct {
	reader[Versioned[V]]
	store *store.Versioned
	codec valueCodec[V]
}

// NewVersionedStore opens a store like [NewStore]. cocache-run calls its type versioned-store.
func NewVersionedStore[V any](ctx context.Context, client *Client, name string, opts *StoreOptions) (*VersionedStore[V], error) {
	opts = cmp.Or(opts, &StoreOptions{})
	codec, err := newValueCodec[V](opts.Codec)
	if err != nil {
		return nil, fmt.Errorf("open namespace %q: %w", name, err)
	}
	p := opts.policy(policy.VersionedStore)
	s, err := openNamespace(ctx, client, cache.Options{Name: name, Policy: p}, func(ns *l1.Namespace, o cache.Options) (*store.Versioned, error) {
		return store.NewVersioned(ctx, ns, o)
	})
	if err != nil {
		return nil, err
	}
	return &VersionedStore[V]{reader[Versioned[V]]{client, s, versionedCodec[V]{codec}}, s, codec}, nil
}

// Get is like [Store.Get], and also returns the version.
func (s *VersionedStore[V]) Get(ctx context.Context, key string) (Versioned[V], error) {
	return s.get(ctx, key)
}

// GetMany is like [Store.GetMany], and also returns the versions.
func (s *VersionedStore[V]) GetMany(ctx context.Context, keys []string) (map[string]Versioned[V], error) {
	return s.getMany(ctx, keys)
}

// Put sets the value of key. It returns [ErrNotNewer] if the key is at that version or a later
// one, unless it holds the same version and the same encoded value. It fails if version is 0.
func (s *VersionedStore[V]) Put(ctx context.Context, key string, value V, version uint64) error {
	if s.client.closed.Load() {
		return ErrClosed
	}
	data, err := s.codec.encode(value)
	if err != nil {
		return err
	}
	return writeError(s.store.PutIfNewer(ctx, key, data, version, cache.PutOptions{}))
}

// Delete removes key. version is that of the deletion itself, so a Put then needs a later one,
// even if the key was missing. Delete returns [ErrNotNewer] if the key is at a later version, or
// holds a value with this one. It fails if version is 0.
func (s *VersionedStore[V]) Delete(ctx context.Context, key string, version uint64) error {
	if s.client.closed.Load() {
		return ErrClosed
	}
	_, err := s.store.DeleteIfNewer(ctx, key, version)
	return writeError(err)
}

// Purge removes key and forgets its version, so that any version may follow.
func (s *VersionedStore[V]) Purge(ctx context.Context, key string) error {
	if s.client.closed.Load() {
		return ErrClosed
	}
	return writeError(s.store.Purge(ctx, key))
}
