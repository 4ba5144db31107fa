package config

// This file adjusts a tenant's stored definition, which was valid under an earlier version of its plan.
// It only lowers numbers, so the result stays within the plan's maximums.

import (
	"slices"
	"time"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/runtime/policy"
)

// lowerDependentFields makes each duration fit the field that bounds it. The policy has its defaults.
func lowerDependentFields(ns *Namespace) {
	p := &ns.Policy
	p.TTL = min(p.TTL, p.MaxTTL)
	if p.Type == policy.VersionedCache {
		fitIntoTombstone(p)
	}
	if p.StaleIfError == policy.Off {
		p.Loads.SoftTimeout = policy.Off
	}
	p.RefreshWindow = shorterThan(p.RefreshWindow, p.TTL)
	p.Loads.SoftTimeout = shorterThan(p.Loads.SoftTimeout, p.Loads.Timeout)
	p.Loads.BatchWindow = shorterThan(p.Loads.BatchWindow, p.Loads.Timeout)
	if l := ns.Loader; l != nil {
		l.Limits.Timeout = min(l.Limits.Timeout, p.Loads.Timeout)
	}
}

// shorterThan returns an optional duration, or half of limit if it is not shorter than that.
func shorterThan(d, limit time.Duration) time.Duration {
	switch {
	case d < limit:
		return d
	case limit < 2*time.Millisecond:
		return policy.Off
	}
	return (limit / 2).Truncate(time.Millisecond)
}

// fitIntoTombstone makes a tombstone outlast the slowest load. It shortens stale-ttl first, because
// loads work without it.
func fitIntoTombstone(p *policy.Policy) {
	if p.Loads.Timeout >= p.TombstoneTTL-p.LeaseTTL {
		third := (p.TombstoneTTL / 3).Truncate(time.Millisecond)
		p.Loads.Timeout, p.LeaseTTL = min(p.Loads.Timeout, third), min(p.LeaseTTL, third)
	}
	p.StaleTTL = shorterThan(p.StaleTTL, p.TombstoneTTL-p.Loads.Timeout-p.LeaseTTL)
}

// withRequiredFields gives the namespace n the codec and the tags that it needs, if it has left them
// to the plan's defaults. all are the tenant's namespaces, and routes are its routes or nil.
func withRequiredFields(n *document.Node, name string, all, routes *document.Node) *document.Node {
	require := func(field, text string) {
		if n.Get(field) == nil {
			n = n.With(field, &document.Node{Kind: document.Scalar, Path: document.Join(n.Path, field), At: n.At, Key: n.Key, Text: text, Literal: true})
		}
	}
	joined := slices.ContainsFunc(all.Entries, func(e document.Entry) bool {
		return slices.ContainsFunc(e.Value.Only("left", "right").Entries, func(side document.Entry) bool { return side.Value.Text == name })
	})
	if joined || n.Get("loader", "sql") != nil {
		require("codec", string(policy.JSON))
	}
	hasTag := func(rule *document.Node) bool { return rule.Get("tag") != nil }
	passesHeaders := func(route *document.Node) bool {
		to := route.Get("namespace")
		return to != nil && to.Text == name && len(itemsOf(route.Get("loader-headers"))) > 0
	}
	if len(itemsOf(n.Get("loader", "sql", "tags"))) > 0 || slices.ContainsFunc(itemsOf(n.Get("invalidate-on")), hasTag) || slices.ContainsFunc(itemsOf(routes), passesHeaders) {
		require("tags", "true")
	}
	return n
}

// itemsOf returns the items of an optional list, which may be written as its only item.
func itemsOf(n *document.Node) []*document.Node {
	switch {
	case n == nil:
		return nil
	case n.Kind == document.Scalar, n.Kind == document.Mapping:
		return []*document.Node{n}
	}
	return n.Items
}

// withoutLostDefaults removes the limits of a namespace whose main number came from a default that no longer exists.
func withoutLostDefaults(n, defaults *document.Node) *document.Node {
	for limit, number := range map[string]string{"rate-limit": "per-second", "storage": "max-bytes"} {
		own := n.Get(limit)
		if own != nil && own.Kind == document.Mapping && own.Get(number) == nil && defaults.Get(limit, number) == nil {
			n = n.Without(limit)
		}
	}
	return n
}

// alignSharing makes a loader and its inputs agree on cross-region, by changing the one that does not set it.
func (r *reader) alignSharing(all []Namespace) {
	chosen := map[*Namespace]bool{} // each changes at most once
	for i, ns := range all {
		chosen[&all[i]] = r.namespaces.Get(ns.Name, "cross-region") != nil
	}
	for changed := true; changed; {
		changed = false
		for i := range all {
			ns := &all[i]
			for _, input := range unsharedInputs(all, *ns) {
				switch {
				case chosen[input] && !chosen[ns]:
					ns.crossRegion, chosen[ns], changed = crossOff, true, true
				case chosen[ns] && !chosen[input] && ns.crossRegion != crossOff:
					input.crossRegion, chosen[input], changed = "", true, true
				}
			}
		}
	}
}
