package registry

// This file counts what caches evict from Redis. An entry keeps the count, so it needs no quota and outlives reloads.

import (
	"context"

	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/cache"
)

// evictAtQuota is the version's quota.Quota.Evict.
func (v *Version) evictAtQuota(ctx context.Context, keys []string, goal cache.Eviction) (cache.Freed, error) {
	freed, err := v.api.Keyspace.Evict(ctx, keys, goal)
	v.entry.counters.Evicted(freed.EvictedBytes, v.config.Storage.MaxBytes)
	return freed, err
}

// CountEvicted counts bytes that were evicted from a namespace near Redis's maxmemory, if it is open.
func (r *Registry) CountEvicted(storageName string, bytes int64) {
	for e := range r.everyEntry() {
		if e.name == storageName {
			e.counters.Evicted(bytes, 0)
		}
	}
}

// LastEviction returns this instance's last eviction from the cache, or nil if that no longer explains misses.
func (v *Version) LastEviction() *figures.Eviction {
	return v.entry.counters.LastEviction(v.storage.Figures())
}
