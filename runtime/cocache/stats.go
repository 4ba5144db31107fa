package cocache

import (
	"maps"

	"github.com/cocache/cocache/runtime/cache"
)

// Stats describes one namespace in this process. The uint64 fields are counters that start
// when the namespace opens, and the others are current values.
//
// Each key that is read counts in one of the first five fields, even if it is missing.
type Stats struct {
	LocalHits  uint64 // reads that process memory answered
	RedisHits  uint64 // reads that Redis answered
	StaleHits  uint64 // reads that got an expired value; see CacheOptions.StaleWhileRevalidate and StaleIfError
	Misses     uint64 // reads of a cache that a load answered, or that found neither an entry nor a loader
	ReadErrors uint64 // reads for which Redis or the load failed, or whose context ended

	DegradedReads uint64 // reads that loaded without Redis, because it failed, its entry was unreadable, or another process held the lease too long

	Loads      uint64 // keys that were passed to the loader, including refreshes, once their load has ended
	LoadErrors uint64 // those of Loads that failed or timed out; ErrNotFound is no failure

	LocalEntries   int    // entries in process memory
	LocalBytes     int64  // the size of their keys and encoded values
	LocalEvictions uint64 // entries that were removed to stay within LocalOptions

	PendingInvalidations int  // invalidations that are queued until Redis accepts them
	CircuitOpen          bool // whether CacheOptions.CircuitBreaker has suspended the loads
}

// Stats returns the statistics of every namespace, by name. It does not contact Redis, and also
// works after Close. The fields are read one by one, so they may reflect only some concurrent calls.
func (c *Client) Stats() map[string]Stats {
	c.mu.Lock()
	namespaces := maps.Clone(c.namespaces)
	c.mu.Unlock()
	all := make(map[string]Stats, len(namespaces))
	for name, space := range namespaces {
		if space != nil {
			all[name] = summarize(space.Stats())
		}
	}
	return all
}

// summarize adds up the counts that the runtime keeps by the labels of the service's metrics.
func summarize(from cache.Stats) Stats {
	s := Stats{LocalEntries: from.L2Entries, LocalBytes: from.L2Bytes, LocalEvictions: from.L2Evictions,
		PendingInvalidations: from.Pending, CircuitOpen: from.CircuitOpen}
	for labels, n := range from.Reads {
		switch source, outcome := labels[0], labels[1]; {
		case outcome == "error":
			s.ReadErrors += n
		case source == cache.FromL2.String():
			s.LocalHits += n
		case source == cache.FromL1.String():
			s.RedisHits += n
		case source == cache.FromStale.String():
			s.StaleHits += n
		default:
			s.Misses += n
		}
	}
	for reason, n := range from.Degraded {
		if reason != cache.FillRefused.String() { // the normal result of an invalidation during a load
			s.DegradedReads += n
		}
	}
	for outcome, n := range from.Loads {
		switch outcome {
		case "rejected": // the loader did not run
		case "value", "absent", "canceled":
			s.Loads += n
		default:
			s.Loads += n
			s.LoadErrors += n
		}
	}
	return s
}
