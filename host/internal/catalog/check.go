package catalog

// This file checks a new configuration against the existing tenants.

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/ownership"
	"github.com/cocache/cocache/host/internal/records"
)

// maxNamed limits the tenants that one warning names, and the overlaps that one report lists.
const maxNamed = 10

// Warnings names the tenants that cfg does not serve, because it lacks their plan or withdraws a grant.
// It also lists the names that two owners claim under cfg.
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
	conflicts, _ := c.store.conflicts(ctx, cfg) // fails like the snapshot
	return append(warnings, conflictFaults(conflicts)...)
}

// CheckPlans refuses a configuration whose plans newly reserve for a tenant what another owner has.
func (c *Catalog) CheckPlans(ctx context.Context, cfg *config.Config) error {
	conflicts, err := c.store.conflicts(ctx, cfg)
	conflicts = slices.DeleteFunc(conflicts, func(conflict ownership.Conflict) bool {
		claim := conflict.Claim
		e := c.Find(claim.Tenant)
		return claim.Routed || e == nil || slices.Contains(c.Config().Tenants.Plans[e.Plan].Reserved(e.Name), claim)
	})
	if len(conflicts) > 0 {
		return &config.Error{Files: cfg.Files, Faults: conflictFaults(conflicts)}
	}
	return err
}

// StoredConflicts lists the names that two owners claim under cfg, without a running service. It reads
// the records from Redis, or from the disk copy if redis is nil, and changes none.
func StoredConflicts(ctx context.Context, cfg *config.Config, redis records.Redis) ([]config.Fault, error) {
	s := newStore(redis, slog.New(slog.DiscardHandler), func(*Entry, Change) {}, func() {})
	err := s.configure(ctx, cfg.Deploy)
	if redis != nil {
		err = s.redis.pull(ctx) // the disk copy is then optional
	}
	if err = cmp.Or(err, s.checkKey()); err != nil {
		return nil, err
	}
	conflicts, err := s.conflicts(ctx, cfg)
	return conflictFaults(conflicts), err
}

func conflictFaults(conflicts []ownership.Conflict) (faults []config.Fault) {
	for _, conflict := range conflicts[:min(len(conflicts), maxNamed)] {
		faults = append(faults, config.Fault{Path: "tenants", Message: conflict.String()})
	}
	if len(conflicts) > maxNamed {
		faults = append(faults, config.Fault{Path: "tenants", Message: fmt.Sprintf("%d more names overlap", len(conflicts)-maxNamed)})
	}
	return faults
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
