package l1

import (
	"context"
	"strings"
)

// EvictsAnyKey reports whether a maxmemory-policy can evict keys that have no TTL.
// Unknown policies count, because other servers have their own names for this,
// such as "eviction" and "optimistic-volatile".
func EvictsAnyKey(policy string) bool {
	return policy != "noeviction" && !strings.HasPrefix(policy, "volatile-")
}

// MemoryLimit is what one server does about its memory.
type MemoryLimit struct {
	Policy   string // maxmemory-policy
	MaxBytes int64  // maxmemory; 0 if there is none
}

// MemoryLimits reads the settings of each primary. It omits one that does not report its policy.
func (c *Client) MemoryLimits(ctx context.Context) (limits []MemoryLimit, err error) {
	err = c.redis.MemoryLimits(ctx, func(policy string, maxBytes int64) {
		limits = append(limits, MemoryLimit{policy, maxBytes})
	})
	return limits, err
}

// Info returns the fields of each primary's reply to INFO, by name. Servers differ in which they report.
func (c *Client) Info(ctx context.Context) ([]map[string]string, error) {
	return c.redis.PrimariesInfo(ctx)
}
