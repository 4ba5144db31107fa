package catalog

// This file tells who has which host, database and origin under a configuration.

import (
	"cmp"
	"context"
	"slices"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/plan"
)

// Claims returns the hosts of a tenant's routes, and then what its plan reserves for it. The record of
// a deleted tenant has neither.
func Claims(cfg *config.Config, r Record) (claims []plan.Claim) {
	for _, host := range r.Hosts {
		claims = append(claims, routeClaim(host, r.Name))
	}
	return append(claims, cfg.Tenants.Plans[r.Plan].Reserved(r.Name)...)
}

func routeClaim(host, tenant string) plan.Claim {
	return plan.Claim{Name: plan.HostClaim.Name(host), Tenant: tenant, Routed: true}
}

// operatorClaims returns what the file's routes and namespaces use, and what its plans share.
func operatorClaims(cfg *config.Config) map[plan.Claim]bool {
	claims := map[plan.Claim]bool{} // many namespaces use the same database
	uses := func(kind plan.ClaimKind, texts ...string) {
		for _, text := range texts {
			claims[plan.Claim{Name: kind.Name(text)}] = true
		}
	}
	for _, route := range cfg.Routes {
		claims[routeClaim(route.Host, "")] = true
	}
	for _, p := range cfg.Tenants.Plans {
		for _, name := range p.Shared() {
			claims[plan.Claim{Name: name}] = true
		}
	}
	for _, ns := range cfg.Namespaces {
		if l := ns.Loader; l != nil {
			uses(plan.OriginClaim, l.AllowHTTP...)
			if l.HTTP != nil {
				uses(plan.OriginClaim, l.HTTP.Origin)
				uses(plan.OriginClaim, l.HTTP.FollowRedirects...)
			}
			for _, d := range l.Databases {
				uses(plan.DatabaseClaim, d.Name)
			}
		}
		for _, rule := range ns.InvalidateOn {
			uses(plan.DatabaseClaim, rule.Database)
		}
	}
	return claims
}

// owners has the claims of the operator and of all tenants under one configuration.
type owners struct {
	cfg   *config.Config
	table plan.ClaimTable
}

// newOwners decodes no record. It needs the turn.
func (s *store) newOwners(cfg *config.Config) *owners {
	o := &owners{cfg: cfg}
	for claim := range operatorClaims(cfg) {
		o.table.Add(claim)
	}
	for _, e := range s.entries {
		o.table.Add(cfg.Tenants.Plans[e.Plan].Reserved(e.Name)...)
	}
	for key := range s.hosts.m.Range {
		host, _ := key.(string)
		for _, e := range s.hosts.all(host) {
			o.table.Add(routeClaim(host, e.Name))
		}
	}
	return o
}

// replace follows a new revision of a record. It does nothing on nil.
func (o *owners) replace(old, r Record) {
	if o != nil {
		o.table.Remove(Claims(o.cfg, old)...)
		o.table.Add(Claims(o.cfg, r)...)
	}
}

// Conflicts returns those of a tenant's claims that overlap another owner's. cfg is the active configuration.
func (t Turn) Conflicts(cfg *config.Config, claims []plan.Claim) []plan.Conflict {
	if len(claims) == 0 {
		return nil
	}
	if t.store.owners == nil || t.store.owners.cfg != cfg {
		t.store.owners = t.store.newOwners(cfg)
	}
	return t.store.owners.table.Conflicts(claims...)
}

// Overlaps returns the conflicts of all tenants under the active configuration.
func (c *Catalog) Overlaps(ctx context.Context) ([]plan.Conflict, error) {
	return c.store.conflicts(ctx, c.Config())
}

// conflicts returns the conflicts of all tenants under any configuration, in the order of their names.
func (s *store) conflicts(ctx context.Context, cfg *config.Config) (all []plan.Conflict, _ error) {
	var o *owners
	if err := s.inTurn(ctx, func() error {
		o = s.newOwners(cfg)
		return nil
	}); err != nil {
		return nil, err
	}
	all = o.table.Conflicts(slices.Collect(o.table.OfTenants())...)
	slices.SortFunc(all, func(a, b plan.Conflict) int {
		return cmp.Or(cmp.Compare(a.Claim.Tenant, b.Claim.Tenant), cmp.Compare(a.String(), b.String()))
	})
	return slices.Compact(all), nil
}
