package sim

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/cocache/cocache/runtime/cache"
)

// tally counts what happened in a history.
type tally map[string]uint64

// stats adds the figures of a cache at its end.
func (t tally) stats(c cache.Stats) {
	for kind, counts := range map[string]map[string]uint64{"past redis: ": c.Degraded, "load: ": c.Loads, "lease: ": c.Leases,
		"fill: ": c.Fills, "refresh: ": c.Refreshes, "reset: ": c.Resets} {
		for word, n := range counts {
			t[kind+word] += n
		}
	}
	for words, n := range c.Reads {
		t["read: "+words[0]+" "+words[1]] += n
	}
	for words, n := range c.Writes {
		t["write: "+words[0]+" "+words[1]] += n
	}
	t["l2: renewed"] += c.L2Renewals
	t["invalidation: given up"] += c.Dropped
}

// sightings count what happened, over all histories: a simulation shows nothing of
// what it never does.
type sightings struct {
	mu        sync.Mutex
	tally     tally // guarded by mu
	histories int   // guarded by mu
	calm      int   // guarded by mu
}

func (s *sightings) add(w *world) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.histories++; w.calm {
		s.calm++
	}
	if s.tally == nil {
		s.tally = tally{}
	}
	s.tally["type: "+string(w.namespaces[0].Type)]++
	for what, n := range w.tally {
		s.tally[what] += n
	}
}

// sometimes is what must happen now and then, and within how many histories.
var sometimes = []struct {
	within int
	what   []string
}{
	{300, []string{"type: cache", "type: versioned-cache", "type: store", "type: versioned-store", "type: set-store"}},
	{300, actionNames[cutFeed:]},
	{300, []string{
		"read: l2 value", "read: l2 absent", "read: l1 value", "read: l1 absent", "read: loader value", "read: loader absent",
		"read: stale value", "read: none error", "read: none unpopulated",
		"lease: granted", "lease: taken-over", "lease: timed-out", "lease: released",
		"glance: hit", "glance: in vain", "l2: renewed",
		"fill: stored", "fill: refused", "fill: failed",
		"load: value", "load: absent", "load: error", "load: timeout", "load: rejected",
		"refresh: loaded", "refresh: followed",
		"write: put applied", "write: put refused", "write: put unknown",
		"write: invalidate applied", "write: invalidate refused", "write: invalidate unknown",
		"past redis: redis-down", "past redis: fill-refused", "past redis: lease-wait", "past redis: pending-invalidation",
		"reset: subscribed", "reset: heartbeat", "reset: manual", "reset: frame",
		"redis: late", "fate: slow", "fate: late", "fate: lost", "fate: twice", "fate: load",
	}},
	{300, []string{
		"write: delete applied", "write: delete refused", "write: delete unknown", "write: evict applied", "write: purge applied",
		"write: add applied", "write: remove applied", "write: replace applied", "write: clear applied",
		"redis: outdated", "redis: older", "redis: unmatched", "read: damaged", "eviction: done", "eviction: floor left",
	}},
	{5000, []string{"lease: reclaimed", "past redis: unreadable", "refresh: failed", "refresh: gone", "reset: audit", "redis: same", "eviction: changed",
		"invalidation: given up"}},
}

// missing is what should have happened in so many histories and did not.
func (s *sightings) missing() (what []string) {
	for _, group := range sometimes {
		if s.histories >= group.within {
			what = append(what, slices.DeleteFunc(slices.Clone(group.what), func(w string) bool { return s.tally[w] > 0 })...)
		}
	}
	return what
}

// String is a table of what is to happen now and then.
func (s *sightings) String() string {
	var wanted []string
	for _, group := range sometimes {
		wanted = append(wanted, group.what...)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d histories ran, %d of them without injected failures:\n\n| times | event |\n|---|---|\n", s.histories, s.calm)
	for _, what := range wanted {
		fmt.Fprintf(&b, "| %d | %s |\n", s.tally[what], what)
	}
	return b.String()
}
