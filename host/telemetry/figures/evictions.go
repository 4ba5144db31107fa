package figures

// This file records what a cache evicts from Redis to make room, and at which limit.

import "time"

// evictionMemory is how long an eviction explains misses, unless the cache is still at the quota that caused it.
const evictionMemory = time.Hour

// Eviction is the removal of entries that could still be served. Instances exchange it as JSON.
type Eviction struct {
	At time.Time `json:"at"`
	// QuotaBytes is the storage.max-bytes that the cache had reached, or 0 if Redis had neared its maxmemory.
	QuotaBytes int64 `json:"quotaBytes,omitempty"`
}

// Evicted counts bytes that this instance has evicted. quotaBytes is that of Eviction.
func (r *Recorder) Evicted(bytes, quotaBytes int64) {
	if bytes > 0 {
		r.evictedBytes.Add(uint64(bytes))
		r.eviction.Store(&Eviction{At: time.Now(), QuotaBytes: quotaBytes})
	}
}

// LastEviction returns nil unless the last eviction can still explain misses. storage is nil without a quota.
func (r *Recorder) LastEviction(storage *Storage) *Eviction {
	last := r.eviction.Load()
	if last == nil {
		return nil
	}
	// An eviction at a quota leaves about half of it, so a cache with less has lost its entries since.
	wasEmptied := storage != nil && storage.UsedBytes < last.QuotaBytes/5*2
	hasSameQuota := storage != nil && storage.MaxBytes == last.QuotaBytes
	if wasEmptied || !hasSameQuota && time.Since(last.At) >= evictionMemory {
		return nil
	}
	return last
}
