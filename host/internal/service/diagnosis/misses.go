package diagnosis

// This file has the findings on the causes of misses.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/internal/tenantlog"
	"github.com/cocache/cocache/internal/keystats"
	"github.com/cocache/cocache/runtime/units"
)

const (
	// minCost is the share of all reads that a cause must turn into misses. After a fall of the hit
	// ratio, notableFall is enough.
	minCost = 0.2
	// minNewKeysCost applies to new keys without a known reason, which every cache has after its start.
	minNewKeysCost = 0.6
	// minRepeats is the count from which an entry of the log of invalidations is named.
	minRepeats = 3
	// ttlGaps is how many gaps between reads a recommended TTL covers.
	ttlGaps = 10
)

// missShare returns the part of all misses that a rate is.
func (e *examination) missShare(perSecond float64) float64 {
	if all := e.KeyStats.Misses.Sum(); all > 0 {
		return min(perSecond/all, 1)
	}
	return 0
}

// cost returns the share of all reads that waited for the loader because of those misses.
func (e *examination) cost(perSecond float64) float64 {
	t := &e.Traffic
	others := t.MemoryHits + t.RedisHits + t.StaleReads + t.FailedReads + t.DegradedReads
	return e.missShare(perSecond) * max(1-ratio(others, t.Reads)-e.passShare(), 0)
}

func (e *examination) matters(cost float64) bool {
	return cost >= minCost || e.earlier > 0 && cost >= notableFall
}

// missFinding returns nil unless the misses matter. what completes "N% of misses are".
func (e *examination) missFinding(code string, perSecond float64, what string) *Finding {
	cost := e.cost(perSecond)
	if !e.matters(cost) {
		return nil
	}
	share := percent(e.missShare(perSecond))
	if e.KeyStats.Estimated {
		share = "An estimated " + share
	}
	return &Finding{Code: code, Summary: share + " of misses are " + what + ".", rank: rankMisses, share: cost}
}

// predict sets the advice for a change that turns the given share of all reads into hits.
func (e *examination) predict(f *Finding, change string, gain float64) {
	predicted := min(e.hitRatio+gain, 0.99)
	f.PredictedHitRatio = &predicted
	f.Advice = fmt.Sprintf("With %s, the hit ratio would be about %s.", change, percent(predicted))
}

// mostMissed returns "" if the keys are hidden or unknown.
func (e *examination) mostMissed() string {
	missed := e.details.Keys.Missed
	if !e.ShowKeys || len(missed) == 0 {
		return ""
	}
	return "The keys that miss most often include " + quoted(missed) + "."
}

func (e *examination) isRoute() bool { return e.Engine == "http" }

func (e *examination) newKeys() *Finding {
	stats := &e.KeyStats
	stored := max(stats.Misses.New-stats.Unstored, 0)
	f := e.missFinding("new-keys", stored, "new keys")
	if f == nil {
		return nil
	}
	avoidable := min(e.details.WithoutParameters.Hits, stored)
	byParameters := len(e.details.Parameters) > 0 && e.cost(avoidable) >= notableFall
	if byParameters && !e.parametersSelectContent() {
		e.blameParameters(f, avoidable/stored, e.cost(avoidable))
		return f
	}
	if f.share < minNewKeysCost && e.earlier == 0 {
		return nil
	}
	if missed := e.details.Keys.Missed; e.ShowKeys && len(missed) > 0 {
		f.Evidence = []string{"Examples are " + quoted(missed) + "."}
	}
	if byParameters {
		f.Evidence = append(f.Evidence, "They differ in a query parameter, but so do their responses, so it must stay in the key.")
	}
	f.Advice = "This is temporary if the cache is still filling. Otherwise, leave out of the key whatever does not change the value, such as a time or a request ID."
	return f
}

// parametersSelectContent trusts well-known names, because many responses differ anyway, as by a time in a page.
func (e *examination) parametersSelectContent() bool {
	simulated := e.details.WithoutParameters
	unknown := slices.ContainsFunc(e.details.Parameters, func(p keystats.Item) bool { return !keystats.IsWellKnownParameter(p.Text) })
	return unknown && simulated.Differing >= simulated.Compared/2
}

// blameParameters completes the finding on new keys, of which a share would be hits without some parameters.
func (e *examination) blameParameters(f *Finding, share, gain float64) {
	f.Code = "query-parameter"
	var names []string
	for _, p := range e.details.Parameters {
		names = append(names, p.Text)
	}
	slices.Sort(names)
	what, change := "a query parameter", "query.ignore for it"
	switch {
	case slices.Contains(names, ""):
		what, change = "a query parameter without a name", "query.only for the other parameters"
	case e.ShowKeys:
		what = "the query parameter" + strings.Repeat("s", min(len(names)-1, 1)) + " " + quoted(e.details.Parameters)
		change = "query.ignore: " + yamlList(names)
	}
	if !e.isRoute() {
		change = "keys that leave it out"
	}
	amount := percent(share) + " of them"
	if share >= 0.85 {
		amount = "Nearly all"
	}
	f.Summary += fmt.Sprintf(" %s differ only in %s.", amount, what)
	f.Evidence = []string{"Each value makes another key. Ignore a parameter only if the response does not depend on it."}
	e.predict(f, change, gain)
}

func (e *examination) unstored() *Finding {
	stats := &e.KeyStats
	refusedByInvalidations := stats.Misses.Invalidated
	f := e.missFinding("not-stored", max(stats.Unstored-refusedByInvalidations, 0), "loads whose results are not stored in Redis")
	if f != nil {
		f.Evidence = []string{e.mostMissed()}
		f.Advice = "Check whether the loader returns no-store, whether absent-ttl is off, and whether the storage quota or Redis is full."
	}
	return f
}

func (e *examination) expired() *Finding {
	stats := &e.KeyStats
	f := e.missFinding("ttl-too-short", stats.Misses.Expired, "expired keys")
	if f == nil {
		return nil
	}
	ttl, age := e.details.Expiries.Typical()
	if age == 0 {
		f.Advice = "Raise the TTL, or set stale-while-revalidate."
		return f
	}
	f.Summary += " The TTL is short for the gap between their reads."
	f.Evidence = []string{fmt.Sprintf("Their TTL is about %s, and the read that finds one expired comes about %s after its load.",
		duration(ttl.Seconds()), duration(age.Seconds()))}
	longer := roundUp(ttlGaps * age)
	change := "ttl: " + units.DurationText(longer)
	switch {
	case e.details.Expiries.MostlyAbsent():
		change = "absent-" + change
		f.Evidence = append(f.Evidence, `Most of them are a cached "not found" or another error response.`)
	case e.isRoute():
		change = "a lifetime of " + units.DurationText(longer) + " (from the origin's Cache-Control, or the route's ttl.override)"
	}
	e.predict(f, change, f.share*e.details.Expiries.AvoidedWith(longer))
	f.Advice += " Values can then be that old, unless they are invalidated."
	return f
}

func (e *examination) invalidated() *Finding {
	stats := &e.KeyStats
	f := e.missFinding("invalidations", stats.Misses.Invalidated, "invalidated keys")
	if f == nil {
		return nil
	}
	f.Advice = "Invalidate only what has changed. With stale-ttl, readers get the old value of a key while it is loaded again."
	if blamed := e.details.MissesByTag; len(blamed) > 0 && blamed[0].PerSecond >= stats.Misses.Invalidated/4 {
		e.blameTag(f, blamed[0])
		return f
	}
	f.Evidence = []string{e.mostInvalidated(), e.senders(func(tenantlog.Invalidation) bool { return true })}
	return f
}

// mostInvalidated describes the most frequent entry of the log, or returns "" if none stands out.
func (e *examination) mostInvalidated() string {
	if len(e.Invalidations) == 0 {
		return ""
	}
	most := slices.MaxFunc(e.Invalidations, func(a, b tenantlog.Invalidation) int { return cmp.Compare(a.Count, b.Count) })
	what := "A " + most.Kind
	switch {
	case most.Count < minRepeats:
		return ""
	case most.Kind == "everything":
		what = "The whole namespace"
	case e.ShowKeys:
		what = "The " + most.Kind + ` "` + most.Text + `"`
	}
	return fmt.Sprintf("%s was invalidated %d times in %s.", what, most.Count, duration(most.Time.Sub(most.First).Seconds()))
}

func (e *examination) blameTag(f *Finding, blamed keystats.Item) {
	f.Code = "tag-invalidations"
	tag := "One tag"
	if e.ShowKeys {
		tag = "The tag " + quoted(keystats.List{blamed})
	}
	f.Summary += fmt.Sprintf(" %s causes %s of them.", tag, percent(min(blamed.PerSecond/e.KeyStats.Misses.Invalidated, 1)))
	for _, changed := range e.details.Tags.Invalidated {
		if changed.Text == blamed.Text {
			f.Evidence = append(f.Evidence, fmt.Sprintf("It is invalidated %s.", frequency(changed.PerSecond)))
		}
	}
	f.Evidence = append(f.Evidence, e.senders(func(in tenantlog.Invalidation) bool { return in.Kind == "tag" && in.Text == blamed.Text }))
	e.predict(f, "no invalidations of that tag", e.cost(min(blamed.PerSecond, e.KeyStats.Misses.Invalidated)))
	f.Advice = "Invalidate it less often, or give values narrower tags. " + f.Advice
}

// senders names who has sent most of the matching invalidations, or returns "".
func (e *examination) senders(matches func(tenantlog.Invalidation) bool) string {
	counts := map[string]int{}
	for _, in := range e.Invalidations {
		if in.Sender != "" && matches(in) {
			counts[in.Sender] += in.Count
		}
	}
	if len(counts) == 0 {
		return ""
	}
	return "Most of the invalidations in the log come from " + slices.MaxFunc(slices.Sorted(maps.Keys(counts)), func(a, b string) int { return cmp.Compare(counts[a], counts[b]) }) + "."
}

func (e *examination) evicted() *Finding {
	f := e.missFinding("evictions", e.KeyStats.Misses.Evicted, "evicted keys")
	if f == nil {
		return nil
	}
	f.Summary += " Redis has lost them before the end of their TTL."
	f.Evidence = []string{
		cmp.Or(e.service.Redis.state(), "Redis evicts keys when it is full, and loses them in a restart or a flush."),
		"It may also have lost the reports of instances, whose figures are then missing here.",
	}
	f.Advice = "Raise Redis's maxmemory, or store less."
	return f
}

// suffersFromFullRedis reports whether a full Redis can explain what the namespace sees.
func (e *examination) suffersFromFullRedis() bool {
	t, stats := &e.Traffic, &e.KeyStats
	return t.FailedWrites+t.DegradedReads > 0 || e.cost(stats.Misses.Evicted+stats.Unstored) >= notableFall || e.service.Redis.isFilledBy(e.Name)
}
