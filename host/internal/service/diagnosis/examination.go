package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/keystats"
)

const (
	// minReads is the traffic of a minute from which its hit ratio means something.
	minReads = 20
	// minEarlierReads is that of an earlier minute, of which the best is chosen.
	minEarlierReads = 50
	// notableFall is the loss in hit ratio that the headline mentions, and that lowers the bar for findings.
	notableFall = 0.1
)

// examination is a namespace with the ratios that several findings need.
type examination struct {
	*Namespace
	service *Service
	details *keystats.Details // empty if KeyStats has none

	hitRatio   float64
	earlier    float64 // the best hit ratio of the last hour, if it was notably higher
	earlierAgo time.Duration
}

func examine(ns *Namespace, s *Service) *examination {
	e := &examination{Namespace: ns, service: s, details: cmp.Or(ns.KeyStats.Details, new(keystats.Details))}
	e.hitRatio = ratio(ns.Traffic.MemoryHits+ns.Traffic.RedisHits, ns.Traffic.Reads)
	for i, minute := range ns.History.Minutes {
		hitRatio := ratio(minute.Hits, minute.Reads)
		if minute.Reads >= minEarlierReads && hitRatio >= e.hitRatio+notableFall && hitRatio > e.earlier-0.02 { // the latest of about equal ones
			e.earlier = max(e.earlier, hitRatio)
			e.earlierAgo = time.Duration(len(ns.History.Minutes)-i) * time.Minute
		}
	}
	return e
}

// NeedsHistory reports whether the findings can depend on History.
func (ns *Namespace) NeedsHistory() bool {
	t := &ns.Traffic
	return t.Reads >= minReads && ratio(t.MemoryHits+t.RedisHits, t.Reads) <= 1-notableFall
}

func ratio(part, whole uint64) float64 { return min(float64(part)/float64(max(whole, 1)), 1) }

func (e *examination) headline() string {
	switch {
	case e.Traffic.Reads == 0:
		return "No reads in the last minute"
	case e.earlier == 0:
		return "Hit ratio " + percent(e.hitRatio)
	}
	return fmt.Sprintf("Hit ratio %s (%s %s ago)", percent(e.hitRatio), percent(e.earlier), plural(int(e.earlierAgo.Minutes()), "minute"))
}

func (e *examination) findings() []Finding {
	findings := []Finding{}
	add := func(candidates ...*Finding) {
		for _, f := range candidates {
			if f != nil {
				f.Evidence = slices.DeleteFunc(append([]string{}, f.Evidence...), func(line string) bool { return line == "" })
				findings = append(findings, *f)
			}
		}
	}
	add(e.loaderCannotStart(), e.failures(), e.redisUnavailable(), e.limited())
	add(e.origins()...)
	if e.Traffic.Reads >= minReads && isCache(e.Type) {
		add(e.newKeys(), e.unstored(), e.expired(), e.invalidated(), e.evicted())
		add(e.passes()...)
	}
	slices.SortStableFunc(findings, byImportance)
	return findings
}
