package mirror

// This file supports the operator's decisions on tenants that the home region does not have.

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
)

// HomeTenant returns the home region's tenant of a name, or the zero record. m must be that of a follower.
func (m *Mirror) HomeTenant(ctx context.Context, name string) (catalog.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	cfg := m.cfg.Load()
	home := cfg.Region.Home
	reply, err := ask(ctx, m.opts.Peers, home, url.Values{"view": {viewTenant}, "name": {name}})
	if err == nil {
		err = reply.checkSettings(cfg)
	}
	if err != nil || reply.State == nil || reply.State.Record == "" {
		return catalog.Record{}, err
	}
	r, err := m.opts.Catalog.Decode(reply.State.Record)
	switch {
	case err != nil:
		return catalog.Record{}, fmt.Errorf("the tenant's record from region %s is %w", home, err)
	case r.Name != name || r.Link.Home != home:
		return catalog.Record{}, fmt.Errorf("region %s has yet to become the home region of its tenants", home)
	}
	return r, nil
}

// OfferDeployments marks the deployments of a follower's own tenant as those of the home region. The home
// region copies them when the tenant has been offered too.
func (m *Mirror) OfferDeployments(ctx context.Context, r catalog.Record) error {
	cfg := m.cfg.Load()
	for _, local := range r.NamespaceNames() {
		storage := nsname.Name{Tenant: r.Name, ID: r.ID, Local: local}.Storage()
		err := m.opts.Deployments.UpdateCopy(ctx, cfg.Deploy, storage, func(c deploy.Copy) (deploy.Copy, bool) {
			c.Source.Home, c.Dispute = cfg.Region.Home, deploy.Dispute{}
			return c, len(c.History) > 0 && m.opts.Catalog.ID(r.Name) == r.ID
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Knows reports whether this region has a record with the link of r, also one of a deleted tenant.
func (m *Mirror) Knows(r catalog.Record) bool {
	return m != nil && r.Link.ID != "" && slices.ContainsFunc(m.tenants.items(r.Bucket()), func(i item) bool { return i.key == r.Link.ID })
}
