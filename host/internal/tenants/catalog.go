package tenants

import (
	"context"
	"fmt"
	"strings"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/plan"
	"github.com/cocache/cocache/host/internal/registry"
	"github.com/cocache/cocache/host/internal/routes"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/host/tenant"
)

// serving is false until the records have been loaded, and with the wrong key, because the disk copy
// alone may lack a revocation.
func (m *Manager) serving() bool { return m.cfg.Load() != nil && !m.store.wrongKey.Load() }

// find returns nil for a tenant that does not exist or is not served.
func (m *Manager) find(name string) *entry {
	if !m.serving() {
		return nil
	}
	return m.store.names.owner(name)
}

// Token implements access.Tenants.
func (m *Manager) Token(digest tenant.Digest) *tenant.Token {
	if !m.serving() {
		return nil
	}
	if e := m.store.current(m.store.tokens.owner(digest)); e != nil {
		return e.use().tokens[digest]
	}
	return nil
}

// Namespaces implements access.Tenants.
func (m *Manager) Namespaces(name string) (names []string, exists bool) {
	if e := m.find(name); e != nil {
		return e.use().namespaces, true
	}
	return nil, false
}

// Tenant implements registry.Catalog.
func (m *Manager) Tenant(_ context.Context, cfg *config.Config, name string) (*registry.Tenant, error) {
	e := m.find(name)
	if e == nil {
		return nil, registry.ErrNoTenant
	}
	own, faults := m.read(cfg, e.record())
	if len(faults) > 0 {
		return nil, fmt.Errorf("the definition of tenant %s is no longer valid: %s", name, faults[0])
	}
	return &registry.Tenant{ID: e.id, Namespaces: own.Namespaces, IdleTimeout: cfg.Tenants.IdleTimeout}, nil
}

// Replicated implements registry.Catalog.
func (m *Manager) Replicated() (names []string) {
	if m.serving() {
		for _, name := range m.store.replicated.Range {
			names = append(names, name.(string))
		}
	}
	return names
}

// compiledRoutes are a tenant's routes under one configuration.
type compiledRoutes struct {
	cfg *config.Config
	set *routes.Set // empty if the definition is invalid
}

// Routes implements routes.Source.
func (m *Manager) Routes(host string) *routes.Set {
	if !m.serving() {
		return nil
	}
	cfg := m.cfg.Load()
	e := m.store.current(m.store.hosts.owner(host))
	if e == nil {
		return nil
	}
	if compiled := e.routes.Load(); compiled != nil && compiled.cfg == cfg {
		return compiled.set
	}
	compiled := &compiledRoutes{cfg: cfg, set: new(routes.Set)}
	if own, faults := m.read(cfg, e.record()); len(faults) == 0 {
		for i, route := range own.Routes {
			own.Routes[i].Namespace = nsname.Name{Tenant: e.name, ID: e.id, Local: route.Namespace}.Storage()
		}
		if set, err := routes.Compile(own.Routes); err == nil { // read has checked them
			compiled.set = set
		}
	}
	e.routes.Store(compiled)
	return compiled.set
}

// read parses a stored definition under the current version of its plan.
func (m *Manager) read(cfg *config.Config, r record) (*config.Config, []problem.Fault) {
	p := cfg.Tenants.Plans[r.Plan]
	if p == nil {
		return nil, []problem.Fault{{Path: "plan", Message: "this instance has no plan " + r.Plan}}
	}
	secrets, err := m.store.keys.Load().decryptAll(r)
	if err != nil {
		return nil, []problem.Fault{{Message: err.Error()}}
	}
	reader := field.NewReader(nil)
	var own *config.Config
	if root := plan.Parse(r.Definition, reader.Faults); root != nil {
		own = cfg.ReadTenant(plan.Screen{Plan: p, Reader: reader, Tenant: r.Name}, root, secrets)
	}
	faults := faultsOf(reader.List())
	for i := range faults {
		faults[i].Line, faults[i].Column = 0, 0 // nobody has seen the stored text
	}
	return own, faults
}

// faultsOf leaves out file names, which are the operator's, and excerpts.
func faultsOf(list []config.Fault) []problem.Fault {
	faults := make([]problem.Fault, len(list))
	for i, f := range list {
		faults[i] = problem.Fault{Line: f.Line, Column: f.Column, Path: f.Path, Message: strings.ReplaceAll(f.Message, plan.Place, "the plan")}
	}
	return faults
}
