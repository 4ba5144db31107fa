package cocache

import (
	"context"
	"errors"
	"slices"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
)

// decoder turns the data and the version of an entry into what a read returns.
type decoder[V any] interface {
	decodeEntry(data string, version uint64) (V, error)
}

// reader implements the typed reads of caches and stores.
type reader[V any] struct {
	client  *Client
	source  cache.Reader
	decoder decoder[V]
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
	return r.decoder.decodeEntry(found.Value, found.Version)
}

func (r *reader[V]) getMany(ctx context.Context, keys []string) (map[string]V, error) {
	if r.client.closed.Load() {
		return nil, ErrClosed
	}
	values := make(map[string]V, len(keys))
	failed := keyErrors{noun: keyNoun}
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
				values[key], err = r.decoder.decodeEntry(found.Value, found.Version)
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
