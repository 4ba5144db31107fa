package diagnosis

// This file has the findings on reads that succeed, but are not hits.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
)

const (
	// minCost is the share of all reads from which a cause is reported. One that can be normal needs mostShare,
	// and one that never is needs minFaultCost. The main cause of a fall in the hit ratio needs only that too.
	minCost      = 0.2
	minFaultCost = 0.05
	// minRepeats is the count from which a key, or an entry of the log of invalidations, is named.
	minRepeats = 3
)

func (e *examination) findMisses() {
	if e.Traffic.Reads < minReads || !isCache(e.Type) {
		return
	}
	for i, c := range e.causes {
		f := Finding{suspects: ofCode | ofSettings, onset: e.onsetOf(c, missShare)}
		share := e.share(c)
		if share < minFaultCost {
			return
		}
		what, minShare := e.describeMisses(&f, c)
		explainsFall := i == 0 && len(e.findings) == 0 && e.misses.isWorse && share >= (e.misses.now-e.misses.before)/3
		if c.Cause.Code() == cause.Expired && !e.missesMore() { // fewer reads find more keys expired, which is no fault
			explainsFall = false
		}
		if what == "" || share < minShare && !explainsFall {
			continue
		}
		f.Summary = percent(share) + " of reads " + what + "." + f.Summary
		if statusOf(c.Cause) != 0 {
			e.add(f, weightOfAnswers, share)
		} else {
			e.add(f, weightOfMisses, share)
		}
	}
}

// missesMore reports whether there are more misses than in the last minute with a good hit ratio.
func (e *examination) missesMore() bool {
	return slices.ContainsFunc(e.Past, func(p fleetstats.Period) bool {
		return p.Start.Equal(e.misses.onset.after) && e.Present.Measures[fleetstats.Misses] >= float32(missShare.factor)*p.Measures[fleetstats.Misses]
	})
}

// describeMisses fills in f. what completes "N% of reads", and is empty for a cause that is no trouble.
func (e *examination) describeMisses(f *Finding, c cause.Count) (what string, minShare float64) {
	const unstored = "get results that are not stored, because "
	f.Code = "not-stored"
	switch subject := c.Cause.Subject(); c.Cause.Code() {
	case cause.New:
		return "miss new keys", e.describeNewKeys(f, c)
	case cause.Expired:
		e.describeExpiries(f, subject)
		return "miss expired keys", mostShare
	case cause.Invalidated:
		e.describeInvalidations(f)
		return "miss invalidated keys", minCost
	case cause.Evicted:
		return e.describeEvictions(f), minCost
	case cause.Variant:
		f.Code = "variants"
		f.Evidence = []string{"A header does so if the origin's Vary or the route's vary names it, or if the origin states no lifetime."}
		return "miss, because each of the many values of the header " + subject + " selects another variant", minCost
	case cause.ImpliedVariant:
		return "miss, because each value of the header " + subject + " gets its own copy of a response", describeImpliedVariants(f, subject)
	case cause.MissingParts:
		f.Code = "missing-parts"
		f.Evidence = []string{"Each instance fetches a large file once for itself, and again after its disk has evicted the parts.", e.mostMissed()}
		f.Advice = "If status shows that the disk is full, raise disk.max-bytes."
		return "find the entry of a large file, but not all of its parts on the instance's disk", mostShare
	case cause.Unfilled:
		f.Code = "unfilled"
		return "find no entry, and nothing fills it", mostShare
	case cause.Reloaded:
		f.Code = "reloads"
		return "call the loader because the client asks for that, as with Cache-Control: no-cache", minCost
	case cause.Canceled:
		f.Code = "reads-canceled"
		return "end because the client leaves before the answer", minCost
	case cause.NoStore:
		f.Evidence = []string{e.mostMissed()}
		return unstored + "the loader marks them as no-store", minCost
	case cause.Unstorable:
		return unstored + subject, minFaultCost
	case cause.Setting:
		if subject == "absent-ttl" {
			return unstored + "their keys do not exist and absent-ttl is off", minCost
		}
		f.Advice = e.raise(subject)
		if subject == storageQuota {
			f.Evidence = []string{"A cache evicts to make room, unless values arrive too fast for that, one value is too large, " +
				"or tombstones, tags and deployed code fill the quota.", e.growth()}
			f.Advice = e.storeLess() + f.Advice
			return unstored + "the namespace has reached " + e.setting(subject), minFaultCost
		}
		return unstored + "their loads exceed " + e.setting(subject), minFaultCost
	case cause.Bypass:
		f.Code, f.suspects = "redis-bypassed", ofSettings
		f.Evidence = []string{bypassReasons[subject]}
		return "bypass Redis, for the reason " + e.setting(subject), minFaultCost
	case cause.Credentials:
		f.Code = "cookies"
		e.describeCredentials(f)
		return "are not cached, because they have cookies or other credentials", minCost
	case cause.NotCached:
		f.Code, minShare = "not-cached", minCost
		if e.describePass(f, subject) {
			minShare = mostShare
		}
		return "are not cached, for the reason " + subject, minShare
	case cause.ErrorResponse:
		f.Code, f.suspects = "reads-refused", ofAny
		f.Evidence = []string{e.clientErrors()}
		if len(e.Origins) == 1 && e.Engine == "http" {
			subject += " from the origin " + e.Origins[0].Origin
		}
		return "get a response with status " + subject, mostShare
	}
	return "", 0
}

var bypassReasons = map[string]string{
	"lease-wait":           "Another load or a remote lease holds their keys for longer than that. A batch does not wait at all.",
	"max-lag":              "The invalidations from a database or another region lag by more than that. The command status shows which.",
	"pending-invalidation": "Redis has not yet accepted the invalidations of their keys.",
	"newer-format":         "A later release has written their entries.",
	"unreadable":           "Redis has other data under their keys, such as the values of a store with the same name.",
}

// growth returns "" unless values have become larger.
func (e *examination) growth() string { return new(e.trend(valueSize)).evidence() }

// frequent returns the keys that have a notable share of some events in the last minute, unless keys are hidden.
// A list's counts are lower bounds, so the order of its other keys is mostly chance.
func (e *examination) frequent(keys keystats.List, events uint64) keystats.List {
	return slices.DeleteFunc(slices.Clone(keys), func(key keystats.Item) bool {
		count := key.PerSecond * time.Minute.Seconds()
		return !e.ShowKeys || count < max(minRepeats, minFaultCost*float64(events))
	})
}

// mostMissed returns "" unless a key stands out.
func (e *examination) mostMissed() string {
	missed := e.frequent(e.details.Keys.Missed, max(e.Traffic.Loads, e.Traffic.Passes))
	if len(missed) == 0 {
		return ""
	}
	return "Keys that are loaded often include " + quoted(missed) + "."
}

// newKeys is like mostMissed.
func (e *examination) newKeys() string {
	if !e.ShowKeys || len(e.details.NewKeys) == 0 {
		return ""
	}
	return "Examples are " + quoted(e.details.NewKeys) + "."
}

func (e *examination) describeNewKeys(f *Finding, c cause.Count) (minShare float64) {
	f.Code, f.suspects = "new-keys", 0
	f.Evidence = []string{e.newKeys(), e.evictedLately()}
	simulated, parameters := e.details.WithoutParameters, e.details.Parameters
	gain := e.share(c) * min(simulated.Hits/e.KeyStats.Misses.New, 1)
	if len(parameters) == 0 || gain < missShare.margin {
		f.Evidence = append(f.Evidence, "That is temporary if the cache is still filling, or while the command warm runs. "+
			"It lasts if keys contain a time, a session or a request ID.")
		return mostShare
	}
	var names []string
	for _, p := range parameters {
		names = append(names, p.Text)
	}
	slices.Sort(names)
	what, change := "a query parameter", "it in the route's query.ignore"
	switch {
	case slices.Contains(names, ""):
		what, change = "a query parameter without a name", "query.only for the other parameters"
	case e.ShowKeys:
		what = "the query parameter" + strings.Repeat("s", min(len(names)-1, 1)) + " " + quoted(parameters)
		change = yamlList(names) + " in the route's query.ignore"
	}
	f.Summary = fmt.Sprintf(" %s of those differ only in %s.", percent(gain/e.share(c)), what)
	f.suspects = ofSettings
	if !simulated.Responses.AllEqual() {
		if simulated.Responses.Unequal > 0 {
			f.Evidence = append(f.Evidence, "Their responses are not all equal in status, headers and body, or some values recur, so it must stay in the key.")
		}
		return mostShare
	}
	if e.Engine != "http" {
		change = "keys that leave it out"
	}
	f.Code = "query-parameter"
	f.Evidence = []string{"Their whole responses were equal in all of " + plural(simulated.Responses.Equal, "comparison") + "."}
	if slices.ContainsFunc(names, func(name string) bool { return !keystats.IsWellKnownParameter(name) }) {
		f.Evidence = append(f.Evidence, "Other values could still select other responses, as those of a search do.")
		f.Advice = "Find out whether the origin reads it. Only if it never does, use " + change + "."
		return minCost
	}
	f.PredictedHitRatio = new(min(e.hitRatio+gain, 0.99))
	f.Advice = fmt.Sprintf("With %s, the hit ratio would be about %s.", change, percent(*f.PredictedHitRatio))
	return minCost
}

// describeImpliedVariants needs a larger share for a header that browsers do not send, because its copies may be intended.
func describeImpliedVariants(f *Finding, header string) (minShare float64) {
	f.Code, f.suspects = "implied-variants", ofSettings
	f.Evidence = []string{"The origin's Vary does not name it, but the lifetime is guessed, so Vary may be incomplete. Each copy takes its own room."}
	const stated = " If the origin sends Cache-Control: max-age and the route has no ttl, only Vary counts."
	if !slices.Contains([]string{"Accept", "Accept-Language", "Origin"}, header) {
		f.Advice = "If no response depends on it, add it to the route's harmless-headers (--harmless-header)." + stated
		return minCost
	}
	f.Advice = "Set implied-vary: false on a route whose responses do not depend on Accept, Accept-Language or Origin, such as one for static files." + stated
	return minFaultCost
}

// describeExpiries takes the subject of cause.Missing.
func (e *examination) describeExpiries(f *Finding, source string) {
	f.Code = "ttl-too-short"
	if ttl := e.details.ExpiredTTL; ttl > 0 {
		f.Evidence = []string{"The last of them had a TTL of " + duration(ttl.Seconds()) + "."}
	}
	const condition = "If values may be older, "
	switch cause.Missing.With(source) {
	case cause.TTLOfNamespace, cause.TTLOfMaximum, cause.TTLOfRoute:
		f.Summary = " Their TTL comes from " + e.setting(source) + "."
		f.Advice = condition + "raise " + source + "."
	case cause.TTLOfLoader:
		f.Summary = " The loader's code sets their TTL, so the setting ttl has no effect."
		f.Advice = condition + "have the code return a longer TTL."
	case cause.TTLOfResponse:
		f.Summary = " Their TTL is the lifetime of each response."
		f.Advice = condition + "give the responses a longer max-age in Cache-Control."
	case cause.TTLOfAge:
		f.Summary = " The responses arrive with an Age or a Date that takes most of their lifetime."
		f.Advice = "Check the origin's clock, and any cache in front of it."
	case cause.TTLOfInput:
		f.Summary = " They expire with the keys of other namespaces that their loader reads."
	case cause.TTLOfNotFound:
		f.Summary = ` They are a cached "not found".`
	}
}

func (e *examination) describeInvalidations(f *Finding) {
	f.Code, f.suspects = "invalidations", 0
	e.Invalidations = slices.DeleteFunc(e.Invalidations, func(in tenantlog.Invalidation) bool { return time.Since(in.Time) > 5*time.Minute })
	if blamed := e.details.MissesByTag; len(blamed) > 0 && blamed[0].PerSecond >= e.KeyStats.Misses.Invalidated/4 {
		e.blameTag(f, blamed[0])
		return
	}
	f.Evidence = []string{e.mostInvalidated(), e.senders(func(tenantlog.Invalidation) bool { return true })}
	for _, input := range e.inputs() {
		if writes := input.Traffic.Writes; writes > 0 && e.definition().Policy.Tags {
			f.Evidence = append(f.Evidence, fmt.Sprintf("Its values can depend on %s, which had %d writes and invalidations.", input.Name, writes))
		}
	}
}

// mostInvalidated describes the most frequent entry of the log, or returns "" if none stands out.
func (e *examination) mostInvalidated() string {
	if len(e.Invalidations) == 0 {
		return ""
	}
	most := slices.MaxFunc(e.Invalidations, func(a, b tenantlog.Invalidation) int { return cmp.Compare(a.Count, b.Count) })
	subject, verb := most.Words()
	what := "A " + subject
	switch {
	case most.Count < minRepeats:
		return ""
	case most.Kind == "everything":
		what = "The whole namespace"
	case e.ShowKeys:
		what = "The " + subject + ` "` + most.Text + `"`
	}
	what = fmt.Sprintf("%s was %s %d times in %s.", what, verb, most.Count, duration(most.Time.Sub(most.First).Seconds()))
	if strings.Contains(most.Sender, " through route ") {
		what += " One write through a route can count twice."
	}
	return what
}

func (e *examination) blameTag(f *Finding, blamed keystats.Item) {
	f.Code, f.suspects = "tag-invalidations", ofCode|ofSettings
	tag := "One tag"
	if e.ShowKeys {
		tag = "The tag " + quoted(keystats.List{blamed})
	}
	f.Summary += fmt.Sprintf(" %s causes %s of them.", tag, percent(min(blamed.PerSecond/e.KeyStats.Misses.Invalidated, 1)))
	isOfTag := func(in tenantlog.Invalidation) bool {
		subject, _ := in.Words()
		return subject == "tag" && in.Text == blamed.Text
	}
	verb := "invalidated"
	if latest := slices.IndexFunc(e.Invalidations, isOfTag); latest >= 0 {
		_, verb = e.Invalidations[latest].Words()
	}
	for _, changed := range e.details.Tags.Invalidated {
		if changed.Text == blamed.Text {
			f.Evidence = append(f.Evidence, fmt.Sprintf("It is %s %s.", verb, frequency(changed.PerSecond)))
		}
	}
	f.Evidence = append(f.Evidence, e.senders(isOfTag))
	f.Advice = "Invalidate only what has changed, with narrower tags."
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
