package capacity

// This file raises the ceiling of the gate in a Redis that is nearly full of other data, such as another
// application's. A fixed ceiling would keep the caches empty there for good. Only the instance that scans knows
// how much the caches hold, so it tells the others.

import (
	"context"
	"fmt"
	"time"

	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/runtime/l1"
)

const (
	// ceilingFormat is that of the record: its version, and the share of maxmemory.
	ceilingFormat = "1 %f"
	// ceilingTTL outlasts the rest between two scans of tens of millions of keys.
	ceilingTTL = time.Hour
)

var (
	getCeiling = records.Getter("memory-ceiling")
	setCeiling = records.UrgentSetter("set-memory-ceiling", ceilingTTL)
)

// ceilingBeside returns the share of a primary's maxmemory at which caches stop growing, if they hold the given
// bytes there. They may always use half of the room that other data leaves.
func ceilingBeside(s l1.MemoryLimit, cached int64) float64 {
	others := min(float64(s.UsedBytes-cached)/float64(s.MaxBytes), 1)
	return max(ceilingShare, (others+1)/2)
}

// publishCeiling takes the bytes that a scan has found in all caches.
func (m *Monitor) publishCeiling(ctx context.Context, servers []l1.MemoryLimit, total int64) error {
	s, found := fullestAtHighMark(servers)
	if !found {
		return nil
	}
	record := fmt.Sprintf(ceilingFormat, ceilingBeside(s, total/int64(len(servers))))
	return setCeiling(ctx, m.opts.Redis, records.MemoryCeiling.Key(), record)
}

// readCeiling returns the share that the last scan has published. Without a readable one, it returns ceilingShare.
func (m *Monitor) readCeiling(ctx context.Context) (share float64) {
	record, _ := getCeiling(ctx, m.opts.Redis, records.MemoryCeiling.Key()) // the Redis client logs an outage
	if _, err := fmt.Sscanf(record, ceilingFormat, &share); err != nil || share < ceilingShare || share > 1 {
		return ceilingShare
	}
	return share
}
