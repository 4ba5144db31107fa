package l1

import "strings"

// EvictsAnyKey reports whether a maxmemory-policy can evict keys that have no TTL.
// Unknown policies count, because other servers have their own names for this,
// such as "eviction" and "optimistic-volatile".
func EvictsAnyKey(policy string) bool {
	return policy != "noeviction" && !strings.HasPrefix(policy, "volatile-")
}
