package admin

import (
	"time"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/internal/tenants/capacity"
)

// MemoryReport is the response of GET memory.
type MemoryReport struct {
	// These three are only for a token that sees all namespaces. Redis is also nil if it is unknown.
	Redis   *capacity.Memory         `json:"redis,omitempty"`
	Local   *fleetstats.MemoryTier   `json:"local,omitempty"`
	Tenants []capacity.TenantStorage `json:"tenants,omitempty"`
	// EvictedBytes are those that the caches in the fleet's view have evicted from Redis in the last minute.
	EvictedBytes uint64 `json:"evictedBytes,omitempty"`

	// Namespaces has the stored bytes of those in the fleet's view that have been measured.
	Namespaces map[string]int64 `json:"namespaces"`
	MeasuredAt time.Time        `json:"measuredAt,omitzero"`
	Measuring  bool             `json:"measuring,omitempty"`

	// Incomplete means that instances may be missing from the fleet's view, beyond those that it counts as unreported.
	Incomplete bool `json:"incomplete,omitempty"`
	Unreported int  `json:"unreported,omitempty"`
}

// tenantStorageAge keeps tenants from causing frequent scans of the whole Redis.
const tenantStorageAge = 5 * time.Minute

func (c *call) storage() capacity.Storage {
	if c.client.Token().Tenant != "" {
		return c.service.Storage(c.Request.Context(), tenantStorageAge)
	}
	return c.service.Storage(c.Request.Context(), 0)
}

func (c *call) showMemory() *problem.Problem {
	ctx := c.Request.Context()
	storage := c.storage()
	answer := MemoryReport{Namespaces: map[string]int64{}, MeasuredAt: storage.MeasuredAt, Measuring: storage.Measuring}
	viewer := c.viewer()
	nameOf := viewer.NameOf
	viewer.NameOf = func(storageName string) (string, bool) { // only the view knows the storage names
		name, visible := nameOf(storageName)
		if bytes, measured := storage.Namespaces[storageName]; measured && visible {
			answer.Namespaces[name] = bytes
		}
		return name, visible
	}
	view := c.service.FleetView(ctx, viewer)
	answer.Incomplete = view.LocalOnly || view.ReportsRefused
	answer.Unreported = view.Unreported
	if viewer.SeesAll {
		answer.Local = view.MemoryTier()
		answer.Tenants = storage.Tenants
		if memory, known := c.service.RedisMemory(ctx); known {
			answer.Redis = &memory
		}
	}
	answer.EvictedBytes = view.Total.EvictedBytes
	return c.answer(answer)
}
