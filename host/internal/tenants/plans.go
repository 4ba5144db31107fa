package tenants

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/config"
)

// maxNamed limits the tenants that one warning names.
const maxNamed = 10

// Warnings names the tenants that cfg does not serve, because it lacks their plan or withdraws a grant.
func (m *Manager) Warnings(ctx context.Context, cfg *config.Config) (warnings []config.Fault) {
	if !m.serving() {
		return nil
	}
	active := m.cfg.Load()
	entries, _ := m.store.snapshot(ctx) // if ctx has ended, so has the reload
	byPlan := map[string][]string{}
	for _, e := range entries {
		next := cfg.Tenants.Plans[e.plan]
		if m.store.current(e) == nil || next != nil && next.Includes(active.Tenants.Plans[e.plan]) {
			continue
		}
		if _, faults := m.read(cfg, e.record()); len(faults) > 0 {
			byPlan[e.plan] = append(byPlan[e.plan], e.name)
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
