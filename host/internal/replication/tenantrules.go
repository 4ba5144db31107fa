package replication

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/cdc"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/plan"
)

// checkTimeout bounds the check of one definition's rules.
const checkTimeout = 5 * time.Second

// restrict marks a rule as that of a tenant on plan p, which may be nil.
func restrict(rule *cdc.Rule, p *plan.Plan) {
	rule.OfTenant = true
	rule.IgnoresRowSecurity = p != nil && p.IgnoresRowSecurity(rule.Table)
}

// restrictTenants marks the rules of tenants' namespaces.
func (c *Consumers) restrictTenants(cfg *config.Config, rules []cdc.Rule) {
	for i := range rules {
		name := nsname.Parse(rules[i].Namespace)
		if name.Tenant == "" {
			continue
		}
		var p *plan.Plan
		if e := c.tenants.Find(name.Tenant); e != nil && e.ID == name.ID {
			p = cfg.Tenants.Plans[e.Plan]
		}
		restrict(&rules[i], p)
	}
}

// CheckRules returns a warning for each rule of a tenant's definition that would not be applied under plan p.
func (c *Consumers) CheckRules(ctx context.Context, own *config.Config, p *plan.Plan) (warnings []config.Fault) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	for _, d := range own.Databases {
		source, positions := sourceOf(own, d)
		if len(source.Rules) == 0 {
			continue
		}
		for i := range source.Rules {
			restrict(&source.Rules[i], p)
		}
		for _, rule := range c.checkPrivileges(ctx, source) {
			warnings = append(warnings, warningAt(positions[rule.Index], rule))
		}
	}
	return warnings
}

// checkPrivileges runs one check per database at a time, so that requests cannot use up its connections.
func (c *Consumers) checkPrivileges(ctx context.Context, source cdc.Source) []cdc.InactiveRule {
	stored, _ := c.checking.LoadOrStore(source.Name, make(chan struct{}, 1))
	turn := stored.(chan struct{})
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-ctx.Done(): // the check fails without connecting
	}
	inactive, _ := cdc.CheckPrivileges(ctx, source) // the error can name the server; the consumer logs its own
	return inactive
}

// InactiveRules returns a warning for each rule of a tenant that is not applied.
func (c *Consumers) InactiveRules(tenant, id string) (warnings []config.Fault) {
	prefix := nsname.Prefix(tenant, id)
	for _, r := range c.running() {
		for _, rule := range r.InactiveRules() {
			if strings.HasPrefix(r.source.Rules[rule.Index].Namespace, prefix) {
				warnings = append(warnings, warningAt(config.Fault{Path: r.positions[rule.Index].Path}, rule))
			}
		}
	}
	slices.SortFunc(warnings, func(a, b config.Fault) int { return strings.Compare(a.Path, b.Path) })
	return warnings
}

func warningAt(position config.Fault, rule cdc.InactiveRule) config.Fault {
	position.Message = "the rule invalidates nothing, because " + rule.Reason
	return position
}
