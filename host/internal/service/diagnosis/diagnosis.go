// Package diagnosis turns the figures that instances share into findings: what is wrong with a namespace
// or the service, the evidence, and the setting that would help.
//
// It does no I/O. Its input has only what the client may see, so a finding can quote all of it.
package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cocache/cocache/host/internal/service/fleet"
	"github.com/cocache/cocache/host/internal/tenantlog"
	"github.com/cocache/cocache/internal/keystats"
)

// Finding is one cause of trouble.
type Finding struct {
	// Code names the kind of finding, for programs.
	Code     string   `json:"code"`
	Summary  string   `json:"summary"`
	Evidence []string `json:"evidence"`
	Advice   string   `json:"advice"`
	// PredictedHitRatio is an estimate of the hit ratio after following the advice.
	PredictedHitRatio *float64 `json:"predictedHitRatio,omitempty"`

	rank  rank
	share float64 // of the reads or loads that it affects
}

// rank orders findings, so that a cause comes before its symptoms.
type rank int

const (
	rankMisses rank = iota
	rankSlow
	rankFailures
	rankCauseOfFailures
)

func byImportance(a, b Finding) int {
	return cmp.Or(cmp.Compare(b.rank, a.rank), cmp.Compare(b.share, a.share))
}

// Report is the diagnosis of one namespace in the last minute.
type Report struct {
	Namespace string `json:"namespace"`
	// Headline states the hit ratio, and what it was before.
	Headline string    `json:"headline"`
	HitRatio *float64  `json:"hitRatio,omitempty"` // nil without reads
	Findings []Finding `json:"findings"`           // the most important first
	Misses   *Misses   `json:"misses,omitempty"`   // nil without any

	// Keys and Tags are omitted for a client that may not read the namespace.
	Keys keystats.Ranking `json:"keys,omitzero"`
	Tags keystats.Ranking `json:"tags,omitzero"`
	// Notes say what the diagnosis lacks.
	Notes []string `json:"notes,omitempty"`
}

// Misses are the shares of the causes, which add up to 1.
type Misses struct {
	keystats.Misses
	// Estimated reports that the shares rest on a sample of the keys.
	Estimated bool `json:"estimated"`
}

// Namespace is what is known of one namespace.
type Namespace struct {
	fleet.Namespace
	KeyStats keystats.Summary
	// ShowKeys allows findings to name keys, tags, query parameters and cookies.
	ShowKeys bool
	// History and Invalidations may be empty.
	History       fleet.Chart
	Invalidations []tenantlog.Invalidation
}

// Service is what is known of the whole fleet.
type Service struct {
	fleet.View
	// Redis is nil if its memory is unknown, or if the client may not see it.
	Redis *Redis
}

// Of returns the diagnosis of a namespace.
func (s *Service) Of(ns *Namespace) Report {
	e := examine(ns, s)
	r := Report{Namespace: ns.Name, Headline: e.headline(), Findings: e.findings(), Notes: s.notes()}
	if full := s.Redis.finding(); full != nil && e.suffersFromFullRedis() {
		r.Findings = append(r.Findings, *full)
		slices.SortStableFunc(r.Findings, byImportance)
	}
	if outage := s.outage(); outage != nil {
		r.Findings = slices.Insert(r.Findings, 0, *outage)
	}
	if ns.Traffic.Reads > 0 {
		r.HitRatio = &e.hitRatio
	}
	if m, sum := ns.KeyStats.Misses, ns.KeyStats.Misses.Sum(); sum > 0 && e.hitRatio < 1 && ns.Traffic.Reads > 0 {
		shares := keystats.Misses{New: m.New / sum, Expired: m.Expired / sum, Invalidated: m.Invalidated / sum, Evicted: m.Evicted / sum}
		r.Misses = &Misses{shares, ns.KeyStats.Estimated}
	}
	if isCache(ns.Type) && ns.Engine == "" && r.Misses == nil && ns.Traffic.Reads > 0 {
		r.Notes = append(r.Notes, "The causes of misses are known only for keys that a loader or a remote lease fills.")
	}
	switch {
	case ns.Traffic.Reads == 0 || !isCache(ns.Type):
	case !ns.ShowKeys:
		r.Notes = append(r.Notes, "Keys, tags, parameters and cookies are hidden, because the token may not read the namespace.")
	case ns.KeyStats.Details != nil:
		r.Keys, r.Tags = e.details.Keys, e.details.Tags
	default:
		r.Notes = append(r.Notes, fmt.Sprintf("No keys have been counted yet. That takes 10 s, and an instance counts those of its %d busiest namespaces.",
			keystats.MaxDetailed))
	}
	return r
}

func isCache(namespaceType string) bool {
	return namespaceType == "cache" || namespaceType == "versioned-cache"
}

func (s *Service) notes() (notes []string) {
	if s.ReportsRefused {
		notes = append(notes, "Redis refuses the reports of instances, so their figures may be missing.")
	}
	if s.Unreported > 0 {
		notes = append(notes, fmt.Sprintf("The figures of %s are missing.", plural(s.Unreported, "instance")))
	}
	if s.Truncated {
		notes = append(notes, "An instance has more active namespaces than it reports, so the figures of quiet ones may be incomplete.")
	}
	return notes
}
