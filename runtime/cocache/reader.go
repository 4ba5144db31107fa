package cocache

import (
	"context"
	"errors"
	"slices"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
)

// reader implements the typed reads of caches and stores.
type reader[V any] struct {
	client *Client
	source cache.Reader
	codec  valueCodec[V]
}

func (r *reader[V]) get(ctx context.Context, key string) (value V, err error) {
	if r.client.closed.Load() {
		return value, ErrClosed
	}
	found, err := r.source.Get(ctx, key)
	if err == nil {
		found, err = found.Content(policy.Raw) // the service may have loaded an HTTP response
	}
	if err != nil {
		return value, err
	}
	if found.Kind != cache.Value {
		return value, ErrNotFound
	}
	return r.codec.decode(found.Value)
}

func (r *reader[V]) getMany(ctx context.Context, keys []string) (map[string]V, error) {
	if r.client.closed.Load() {
		return nil, ErrClosed
	}
	values := make(map[string]V, len(keys))
	var failed keyErrors
	for batch := range slices.Chunk(keys, r.source.Policy().Limits.MaxBatchKeys) {
		for i, item := range r.source.GetAll(ctx, batch) {
			key, found, err := batch[i], item.Lookup, item.Err
			if exceedsBatchBytes(err) {
				found, err = r.source.Get(ctx, key)
			}
			if err == nil {
				found, err = found.Content(policy.Raw)
			}
			if err == nil && found.Kind == cache.Value {
				values[key], err = r.codec.decode(found.Value)
			}
			if err != nil {
				delete(values, key)
				failed.add(key, err)
			}
		}
	}
	return values, failed.err()
}

func exceedsBatchBytes(err error) bool {
	invalid, ok := errors.AsType[*cache.InvalidError](err)
	return ok && invalid.What == "batch"
}
