package catalog

// This file checks a new configuration against the existing tenants.

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/records"
)

// maxNamed limits the tenants that one warning names.
const maxNamed = 10

// Warnings names the tenants that cfg does not serve, because it lacks their plan or withdraws a grant.
func (c *Catalog) Warnings(ctx context.Context, cfg *config.Config) (warnings []config.Fault) {
	if !c.serving() {
		return nil
	}
	active := c.Config()
	entries, _ := c.store.snapshot(ctx) // if ctx has ended, so has the reload
	byPlan := map[string][]string{}
	for _, e := range entries {
		next := cfg.Tenants.Plans[e.Plan]
		if c.store.current(e) == nil || next != nil && next.Includes(active.Tenants.Plans[e.Plan]) {
			continue
		}
		if len(c.Faults(cfg, e.Record())) > 0 {
			byPlan[e.Plan] = append(byPlan[e.Plan], e.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byPlan)) {
		tenants := slices.Sorted(slices.Values(byPlan[name]))
		cause, list := "no longer grants what these tenants use", strings.Join(tenants[:min(len(tenants), maxNamed)], ", ")
		if cfg.Tenants.Plans[name] == nil {
			cause = "is missing, but these tenants use it"
		}
		if len(tenants) > maxNamed {
			list += fmt.Sprintf(" and %d more", len(tenants)-maxNamed)
		}
		warnings = append(warnings, config.Fault{Path: "tenants.plans." + name, Message: cause + ", so their namespaces answer 503: " + list})
	}
	return warnings
}

// CheckKeys refuses a configuration whose keys cannot read the existing records.
func (c *Catalog) CheckKeys(ctx context.Context, cfg *config.Config) error {
	if c.Config() == nil {
		return nil
	}
	keys := newKeyring(records.Keys(cfg.Deploy))
	entries, err := c.store.snapshot(ctx)
	if slices.ContainsFunc(entries, func(e *Entry) bool { return !keys.opens(e.Stored) }) {
		return &config.Error{Files: cfg.Files, Faults: []config.Fault{{Path: "deploy.key",
			Message: "the tenants' records need the key that is being replaced; set it as deploy.previous-key until every instance has the new key"}}}
	}
	return err
}
