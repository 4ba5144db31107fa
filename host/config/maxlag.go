package config

import (
	"cmp"
	"slices"
	"time"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
)

// minMaxLag is above the lag that a healthy stream shows between two measurements.
const minMaxLag = 2 * time.Second

// LagLimits lists the max-lag settings that apply to a namespace.
type LagLimits struct{ Limits []LagLimit }

// LagLimit is the max-lag of a database, for the rules of one namespace.
type LagLimit struct {
	Database  Database
	Namespace string
}

func (s *Replication) maxLagFields() field.Section {
	action := "bypass"
	if s.FailOnMaxLag {
		action = "error"
	}
	return field.Section{
		{Name: "max-lag", Doc: "lag beyond which the namespaces that depend on this database stop serving cached values (default: no limit)", Example: "30s",
			Value: field.Unless(&s.MaxLag, field.Time(&s.MaxLag)).Then(func(r *field.Reader, n *document.Node) {
				if !r.Failed(n) && s.MaxLag < minMaxLag {
					r.Fail(n, "must be at least %s, because the lag is measured twice a second", minMaxLag)
				}
			})},
		{Name: "on-max-lag", Doc: "whether reads beyond max-lag call the loader (bypass) or fail (error)",
			Value: field.OneOf(&action, "bypass", "error").Then(func(*field.Reader, *document.Node) { s.FailOnMaxLag = action == "error" })},
	}
}

// checkMaxLag runs when the replication section n has been read.
func checkMaxLag(r *field.Reader, n *document.Node) {
	if action := n.Get("on-max-lag"); action != nil && n.Get("max-lag") == nil {
		r.Warn(action, "has no effect: max-lag is not set")
	}
}

// resolveLagLimits gives each namespace the limits of the databases that its rules name, and those
// of all namespaces that it can read. Its own entries can hold what it read from them.
func resolveLagLimits(c *Config) {
	readers := map[string][]*Namespace{}
	for i := range c.Namespaces {
		ns := &c.Namespaces[i]
		inputs := cmp.Or(ns.Code(), new(Loader)).AllowNamespaces
		if ns.Join != nil {
			inputs = slices.Concat(inputs, []string{ns.Join.Left, ns.Join.Right})
		}
		for _, input := range inputs {
			readers[input] = append(readers[input], ns)
		}
	}
	var apply func(*Namespace, LagLimit)
	apply = func(ns *Namespace, limit LagLimit) {
		ns.LagLimits = cmp.Or(ns.LagLimits, new(LagLimits))
		if slices.Contains(ns.LagLimits.Limits, limit) {
			return
		}
		ns.LagLimits.Limits = append(ns.LagLimits.Limits, limit)
		for _, reader := range readers[ns.Name] {
			apply(reader, limit)
		}
	}
	for _, d := range c.Databases {
		for i, ns := range c.Namespaces {
			if d.Replication.MaxLag > 0 && ns.InvalidateOn != nil &&
				slices.ContainsFunc(ns.InvalidateOn.Rules, func(rule InvalidationRule) bool { return rule.Database == d.Name }) {
				apply(&c.Namespaces[i], LagLimit{d, ns.Name})
			}
		}
	}
}
