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

// Evicts reports whether a maxmemory-policy can evict a key that has a TTL, or one that has none.
func Evicts(policy string, hasTTL bool) bool {
	return EvictsAnyKey(policy) || hasTTL && policy != "noeviction"
}

// EvictableError refuses data of a store, because Redis would accept it and might then evict it.
type EvictableError struct {
	Policy   string // maxmemory-policy
	Override string // the setting that accepts the risk
}

func (e *EvictableError) Error() string {
	what := "store values that have a TTL, and the versions of a store's deleted keys"
	if EvictsAnyKey(e.Policy) {
		what = "store data"
	}
	return "Redis can evict " + what + ": change maxmemory-policy from " + e.Policy + " to noeviction, or set " + e.Override
}

// RetentionCheck returns a function that fails with an *EvictableError if a server can evict a key with
// or without a TTL. It notices a changed policy within a second. It never fails without Options.Accept.
func (c *Client) RetentionCheck(override string) func(hasTTL bool) error {
	return func(hasTTL bool) error {
		for _, policy := range c.redis.EvictionPolicies() {
			if Evicts(policy, hasTTL) {
				return &EvictableError{Policy: policy, Override: override}
			}
		}
		return nil
	}
}

// MemoryLimit is what one server does about its memory.
type MemoryLimit struct {
	Policy    string // maxmemory-policy
	MaxBytes  int64  // maxmemory; 0 if there is none
	UsedBytes int64  // what the server compares with MaxBytes; 0 if it hides that
}

// MemoryLimits reads the settings of each primary. It omits one that does not report its policy.
func (c *Client) MemoryLimits(ctx context.Context) (limits []MemoryLimit, err error) {
	err = c.redis.MemoryLimits(ctx, func(policy string, maxBytes, usedBytes int64) {
		limits = append(limits, MemoryLimit{policy, maxBytes, usedBytes})
	})
	return limits, err
}

// Info returns the fields of each primary's reply to INFO, by name. Servers differ in which they report.
func (c *Client) Info(ctx context.Context) ([]map[string]string, error) {
	return c.redis.PrimariesInfo(ctx)
}
