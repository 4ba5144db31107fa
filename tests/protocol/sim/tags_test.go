package sim

// These histories cover tags, dependencies and expired values. Unlike those of TestSeeds they
// are judged end to end. Every result records the version of each source fact that went into
// it, and no read may return a version whose invalidation it must have seen.

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// requiredTagEvents must all occur, or the histories do not test what they claim to.
var requiredTagEvents = []string{
	"invalidated: tag", "invalidated: key", "invalidated: store key", "invalidation queued", "put with tags", "load: inputs without tags",
	"evicted: tag", "evicted: journal", "evicted: entry", "frame lost", "origin outage",
	"route: get", "route: get all", "route: peek", "route: latest", "route: forced reload", "load: background", "load: batch",
	"answer: l2", "answer: l1", "answer: loader", "answer: joined", "answer: absent", "answer: derived from l2", "answer: derived from l1",
	"answer: stale-while-revalidate", "answer: stale-if-error", "answer: soft-timeout", "fill refused",
	"answer: derived in its grace period", "dead entry freed", "valid entry evicted", "l2 renewed",
	"refreshed without l2", "unrelated invalidations", "answer: l2 with witnesses after unrelated invalidations",
	"invalidated: " + expiringWrite, "answer: old value after an expiry", "answer: old derived value after its input's expiry",
}

// expiringWrite is the kind of write after which old values may still be served in their grace period.
const expiringWrite = "tag expiry"

func TestTagSeeds(t *testing.T) {
	suite := historySuite{title: "Tags, dependencies and expired values", share: 2, required: requiredTagEvents}
	suite.run(t, func(seed uint64) (tally, string) { return playTags(seed, withoutPrefixes).result() })
}

func (h *tagHistory) result() (events tally, violation string) {
	if h.violation == "" {
		return h.tally, ""
	}
	return h.tally, h.violation + "\n" + strings.Join(h.events, "\n")
}

// facts are versions of source data, by the name under which a writer invalidates them:
// "base/a" for a key, "base#x" for a tag, "base^a" for a prefix and "base^" for the namespace.
type facts map[string]int

// merge keeps the oldest version of each fact.
func (f facts) merge(other facts) {
	for name, version := range other {
		if known, ok := f[name]; !ok || version < known {
			f[name] = version
		}
	}
}

// outcome is one result of a loader or a put. Its index is the result's version.
type outcome struct {
	facts facts
	at    time.Time
}

// invalidation is a write that has returned. Versions of fact below version are invalid.
type invalidation struct {
	fact      string
	version   int
	instance  int
	began, at time.Time // the call and its return
	confirmed bool      // by Redis; otherwise it is queued on its instance
	isExpiry  bool      // those versions begin their grace period instead
}

// answer is a successful read.
type answer struct {
	cache.Lookup
	instance  int
	namespace string
	key       string
	began     time.Time
	fresh     bool // the read asked for the latest value
}

// record notes a result and returns it for the cache.
func (h *tagHistory) record(f facts, tags []string) loader.Result {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.outcomes = append(h.outcomes, outcome{f, time.Now()})
	return loader.Result{Value: []byte(value("v", len(h.outcomes))), Version: uint64(len(h.outcomes)), Tags: tags}
}

func (h *tagHistory) outcomeOf(found cache.Lookup) outcome {
	h.mu.Lock()
	defer h.mu.Unlock()
	if found.Kind == cache.Value {
		return h.outcomes[versionOf("v", found.Value)-1]
	}
	return h.outcomes[found.Version-1]
}

// judge checks an answer against the invalidations that returned before its read began.
func (i *tagInstance) judge(a answer) {
	h := i.tagHistory
	result, p := h.outcomeOf(a.Lookup), h.policies[a.namespace]
	staleCopy := a.Source == cache.FromStale && a.Grace == cache.NoGrace
	h.note("instance %d read %s/%s since %v: %v from %v %v", a.instance, a.namespace, a.key, a.began.Sub(h.began), result.facts, a.Source, a.Grace)
	h.countAnswer(a, staleCopy)
	if a.namespace == derivedNS && result.facts[baseNS+prefixMark] > 0 {
		h.count("answer: derived after its input's namespace was invalidated")
	}

	expires := result.at.Add(p.TTL + 8*h.timeout) // up to four commands store a result
	switch {
	case a.Grace != cache.NoGrace && a.fresh: // stale copies depend on max-stale alone
		h.violate("a read of the latest value got an expired one")
	case a.Grace != cache.NoGrace && (a.StaleFor >= p.Grace() || a.began.After(expires.Add(p.Grace()+h.localBound))):
		h.violate("a value was served after its grace period")
	case a.Grace == cache.NoGrace && !a.Joined && a.began.After(expires):
		h.violate("an expired value was served without being marked")
	}

	h.mu.Lock()
	invalidations := slices.Clone(h.invalidations)
	h.mu.Unlock()
	for _, inv := range invalidations {
		version, used := result.facts[inv.fact]
		if !used || version >= inv.version || !inv.at.Before(a.began) || staleCopy && inv.fact == a.namespace+"/"+a.key {
			continue
		}
		local := a.Source == cache.FromL2 || a.Joined && !a.fresh
		prefix := strings.Contains(inv.fact, prefixMark)
		if prefix { // until an instance gets the frame, it may serve either tier
			local = !a.fresh && i.started.Before(inv.at)
		}
		switch {
		case inv.isExpiry && a.Grace != cache.NoGrace:
			h.judgeExpired(a, inv)
		case prefix && h.awaitsRestore(inv, a):
			h.count("old value after an evicted record")
		case inv.instance == a.instance:
			h.violate("instance %d served %s at version %d after its own invalidation", a.instance, inv.fact, version)
		case inv.confirmed && !local:
			h.violate("instance %d got %s at version %d from %v after its invalidation", a.instance, inv.fact, version, a.Source)
		case inv.confirmed && a.began.Sub(inv.at) > h.localBound, h.settled.Load():
			h.violate("instance %d still served %s at version %d, %v after its invalidation", a.instance, inv.fact, version, a.began.Sub(inv.at))
		}
	}
}

// judgeExpired checks that a value's grace period began no later than the expiry of its tag.
func (h *tagHistory) judgeExpired(a answer, expiry invalidation) {
	h.count("answer: old value after an expiry")
	if !strings.HasPrefix(expiry.fact, a.namespace) {
		h.count("answer: old derived value after its input's expiry")
	}
	// Redis's times are whole milliseconds. A joined read gets the result of an earlier one.
	if since := a.began.Sub(expiry.at); !a.Joined && a.StaleFor < since-2*time.Millisecond {
		h.violate("a value counted as expired for %v, although %s was expired %v ago", a.StaleFor, expiry.fact, since)
	}
}

func (h *tagHistory) countAnswer(a answer, staleCopy bool) {
	switch {
	case staleCopy:
		h.count("answer: stale copy")
	case a.Grace != cache.NoGrace:
		h.count("answer: " + a.Grace.String())
	case a.namespace == derivedNS && a.Source != cache.FromLoader:
		h.count("answer: derived from " + a.Source.String())
	default:
		h.count("answer: " + a.Source.String())
	}
	if a.namespace == derivedNS && a.Grace != cache.NoGrace {
		h.count("answer: derived in its grace period")
	}
	if at := h.unrelatedAt.Load(); a.namespace == derivedNS && a.Source == cache.FromL2 && at != nil && a.Age > time.Since(*at) {
		h.count("answer: l2 with witnesses after unrelated invalidations")
	}
	if a.Joined {
		h.count("answer: joined")
	}
	if a.Kind == cache.Absent {
		h.count("answer: absent")
	}
	if a.Source == cache.FromLoader && a.Degraded == cache.FillRefused {
		h.count("fill refused")
	}
}
