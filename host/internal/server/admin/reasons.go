package admin

import (
	"cmp"
	"slices"

	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/httpvalue"
)

func describeReason(reason httploader.Reason) health.NotCached {
	meaning, remedy := reason.Advice()
	return health.NotCached{Reason: reason.String(), Meaning: meaning, Remedy: remedy}
}

// describeReasons returns the reasons that have occurred, the most frequent first, or nil if none has.
func describeReasons(passes map[string]uint64) []health.NotCached {
	var all []health.NotCached
	for reason := range httploader.Reasons() {
		if passes[reason.String()] > 0 {
			all = append(all, describeReason(reason))
		}
	}
	slices.SortStableFunc(all, func(a, b health.NotCached) int { return cmp.Compare(passes[b.Reason], passes[a.Reason]) })
	return all
}

// addReason says why the entry with that head answers no request by itself, if that is so.
func (e *Explanation) addReason(responseHead string) {
	if responseHead == "" {
		return
	}
	entry, _ := httploader.EntryOf(responseHead, httpvalue.ContentType)
	reason := entry.Reason()
	if reason == httploader.Cacheable {
		return
	}
	e.NotCached = new(describeReason(reason))
	e.NotCached.OnlyWithCredentials = entry.IsMarkerForCredentials()
	if entry.Kind.IsResponse() && (e.Next == "l2" || e.Next == "l1") {
		e.Next, e.Why = "origin", "the response is stored, but each request for it asks the origin first"
	}
}
