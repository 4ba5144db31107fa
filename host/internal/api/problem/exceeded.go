package problem

import (
	"fmt"
	"time"

	"github.com/cocache/cocache/internal/units"
)

// QuotaError reports a write that does not fit in the quota.
type QuotaError struct {
	MaxBytes, UsedBytes, NeededBytes int64
	// Suspended is how much longer the cache stores nothing because it has dropped a floor, or 0.
	Suspended time.Duration
	// RedisIsFull means that the write is a cache's, and that the rest of Redis's memory is kept for stores.
	RedisIsFull bool
}

func (e *QuotaError) Error() string {
	if e.RedisIsFull {
		return "the write was not applied: Redis is out of memory for caches until an eviction has made room; retry, or ask the operator to raise maxmemory"
	}
	if e.Suspended > 0 {
		return fmt.Sprintf("the cache stores nothing for another %s, because the versions of invalidated keys did not fit into twice storage.max-bytes = %s; lower tombstone-ttl",
			e.Suspended.Round(time.Second), units.SizeText(e.MaxBytes))
	}
	return fmt.Sprintf("the write needs %d more bytes, but the namespace uses about %d of storage.max-bytes = %s; delete keys, which frees their space at the next scan, or raise the limit",
		e.NeededBytes, e.UsedBytes, units.SizeText(e.MaxBytes))
}
