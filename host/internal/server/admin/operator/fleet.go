package operator

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/config/routes"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/cache"
)

// Health implements fleetstats.Source.
func (o *Operator) Health(ctx context.Context) fleetstats.Health {
	status := o.Status(ctx)
	last := status.Configuration.LastReload
	return fleetstats.Health{Status: status.Status, Reason: status.Reason, ReloadFailed: last != nil && !last.OK,
		MemoryBudget: &fleetstats.MemoryBudget{UsedBytes: o.LocalBudget.Used(), MaxBytes: o.LocalBudget.Limit()}}
}

// Samples implements fleetstats.Source.
func (o *Operator) Samples() iter.Seq[fleetstats.Sample] {
	return func(yield func(fleetstats.Sample) bool) {
		for v := range o.Registry.OpenVersions() {
			ns := v.Config()
			s := fleetstats.Sample{Description: fleetstats.Description{Name: ns.Name, Type: ns.Type()}, Serial: v.Serial()}
			if name := ns.Name; v.Quiet() {
				s.ReadFigures = func() figures.Figures { return o.Figures(name) }
			} else {
				s.Figures = o.Figures(name)
			}
			s.KeyStats = v.KeyStats()
			s.Causes = v.Causes()
			s.Answers = v.Answers()
			s.StartError = v.StartError()
			s.Origins, s.SlowestLoad = v.Origins().Recent()
			s.Lockout, s.LoaderStarted = v.Origins().Lockout(), v.Origins().LoaderStarted()
			s.LastEviction = v.LastEviction()
			s.LastError, _ = v.Counters().LastFailure()
			if code := ns.Code(); code != nil {
				s.Engine = string(code.Engine)
			}
			if d, problem := o.Deployments.Live(ns.Name); d.Version > 0 || problem != "" {
				s.Deployment = &fleetstats.Deployment{Version: d.Version, Time: d.Time, Token: d.Token, RollbackTo: d.RollbackTo, Error: problem}
			}
			if !yield(s) {
				return
			}
		}
	}
}

// Members implements fleetstats.Source.
func (o *Operator) Members(ctx context.Context) ([]roster.Instance, error) {
	listed, err := o.Roster.List(ctx)
	if err != nil {
		return []roster.Instance{o.Roster.Self()}, err
	}
	return listed, nil
}

// FleetView returns the last minute.
func (o *Operator) FleetView(ctx context.Context, viewer fleetstats.Viewer) fleetstats.View {
	view := o.Fleet.Snapshot(ctx).View(o.withoutDeletedTenants(viewer))
	for i := range view.Namespaces {
		if ns := &view.Namespaces[i]; ns.Type == "" { // no instance has it open
			ns.Type = o.typeOf(nsname.Parse(ns.Storage))
		}
	}
	return view
}

// typeOf works for a tenant's namespace even if this instance cannot accept its definition.
func (o *Operator) typeOf(name nsname.Name) string {
	if e := o.Catalog.Find(name.Tenant); e != nil {
		kind, _, _ := strings.Cut(string(e.Record().Namespaces[name.Local]), " ")
		return kind
	}
	return new(o.Registry.Definition(name.Local)).Type()
}

// FleetHistory returns the last hour.
func (o *Operator) FleetHistory(ctx context.Context, viewer fleetstats.Viewer) fleetstats.Chart {
	return o.Fleet.Hour(ctx).Chart(o.withoutDeletedTenants(viewer))
}

// withoutDeletedTenants hides their namespaces, which remain in the reports and the history for a
// while. A new tenant of the same name must not see them. The errors that concern a tenant as a
// whole are shown to its tokens that see all its namespaces.
func (o *Operator) withoutDeletedTenants(viewer fleetstats.Viewer) fleetstats.Viewer {
	nameOf := viewer.NameOf
	viewer.NameOf = func(storage string) (string, bool) {
		switch name := nsname.Parse(storage); {
		case name.Tenant == "":
		case name.ID != o.Catalog.ID(name.Tenant):
			return "", false
		case name.Local == "" && name.Tenant == viewer.Tenant:
			owned, _ := o.Catalog.Namespaces(name.Tenant)
			return "", !slices.ContainsFunc(owned, func(local string) bool {
				_, visible := nameOf(name.Sibling(local).Storage())
				return !visible
			})
		}
		return nameOf(storage)
	}
	return viewer
}

// Rollback deploys the code of an earlier version again.
func (o *Operator) Rollback(ctx context.Context, req deploy.Request, version uint64) (deploy.Deployment, error) {
	result, err := o.Deployments.Rollback(ctx, req, &version)
	return result.Deployment, err
}

// Routes returns the routes of the configuration.
func (s service) Routes() []routes.Spec { return s.view.Config.Routes }

// TenantsWithRoutes returns their names in order.
func (s service) TenantsWithRoutes() []string { return s.Catalog.WithRoutes() }

// TenantRoutes returns the routes of a tenant, with storage names.
func (s service) TenantRoutes(name string) []routes.Spec { return s.Catalog.RoutesOf(name) }

// InvalidateKey invalidates a key of a cache as the data API does, which includes the variants of a URL.
func (s service) InvalidateKey(ctx context.Context, storageName, key string) (cache.Invalidation, *problem.Problem) {
	namespace, handle, refused := s.view.Acquire(ctx, nsname.Parse(storageName))
	if refused != nil {
		return cache.Invalidation{}, refused
	}
	defer handle.Release()
	if namespace.Invalidator == nil { // a reload has just replaced the cache
		return cache.Invalidation{}, problem.NoNamespace()
	}
	return namespace.Invalidator.InvalidateAll(context.WithoutCancel(ctx), []string{key})[0], nil
}
