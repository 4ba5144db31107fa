// Package operator implements admin.Service: it reports the health of a service's parts, and
// passes an operator's commands on to them.
package operator

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/control/purge"
	"github.com/cocache/cocache/host/internal/control/reload"
	"github.com/cocache/cocache/host/internal/control/replication"
	"github.com/cocache/cocache/host/internal/control/tenantapi"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/diagnosis/answers"
	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/internal/instance/backend"
	"github.com/cocache/cocache/host/internal/instance/disk"
	"github.com/cocache/cocache/host/internal/instance/lifecycle"
	"github.com/cocache/cocache/host/internal/namespaces/registry"
	"github.com/cocache/cocache/host/internal/region"
	"github.com/cocache/cocache/host/internal/region/mirror"
	"github.com/cocache/cocache/host/internal/server/admin"
	"github.com/cocache/cocache/host/internal/tenants/capacity"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
	"github.com/cocache/cocache/runtime/l2"
)

// Parts are what an Operator reports on. All are required, except Region, Mirror and Member.
type Parts struct {
	Lifecycle   *lifecycle.Lifecycle
	Backend     *backend.Backend
	Capacity    *capacity.Monitor
	LocalBudget *l2.Budget
	Disk        disk.Disk
	Registry    *registry.Registry
	Reloader    *reload.Reloader
	Replication *replication.Consumers
	Region      *region.Region
	Mirror      *mirror.Mirror
	FileNames   *purge.Names
	Removals    *purge.Queue
	Deployments *deploy.Manager
	Catalog     *catalog.Catalog
	Tenants     *tenantapi.Manager
	Roster      *roster.Roster
	Member      *roster.Member
	KeyStats    *keystats.Sampler
	Figures     func(namespace string) figures.Figures

	Invalidations *tenantlog.Invalidations
	Errors        *answers.Counter
}

// Operator is safe for concurrent use.
type Operator struct {
	Parts
	Fleet *fleetstats.Monitor

	wasReady atomic.Bool // Redis and all subscriptions have been up at some time
}

// New returns the operator of a service. shared is the Redis of the fleet, or nil with the embedded store.
func New(p Parts, shared records.Redis) *Operator {
	o := &Operator{Parts: p}
	o.Fleet = fleetstats.New(shared, p.Roster.Self().ID, o)
	o.Fleet.KeyStats = p.KeyStats
	o.Fleet.Errors = p.Errors
	p.Catalog.Subscribe(o.noteTenantChange)
	p.Reloader.Watch = o.watchReload
	return o
}

// Service returns the admin service for the namespaces of a view.
func (o *Operator) Service(view *registry.View) admin.Service { return service{o, view} }

// Drain implements admin.Service.
func (o *Operator) Drain() { o.Lifecycle.Stop() }

// Purge deletes the data of a namespace from a configuration file. It does not delay a shutdown.
func (o *Operator) Purge(ctx context.Context, namespace string) (purge.Report, error) {
	if o.Lifecycle.Stage() == lifecycle.Starting {
		return purge.Report{}, problem.Starting()
	}
	ctx, cancel := o.Lifecycle.UntilStop(ctx)
	defer cancel()
	return o.FileNames.Purge(ctx, namespace)
}

// SweepAll invalidates the caches of all tenants, and those of the configuration.
func (o *Operator) SweepAll(ctx context.Context) *problem.Problem {
	switch {
	case o.Member == nil:
		return problem.InvalidRequest("the embedded store loses no invalidations; name the namespace to invalidate")
	case o.Lifecycle.Stage() == lifecycle.Starting:
		return problem.Starting()
	}
	if err := o.Member.SweepAll(ctx); err != nil {
		return &problem.Problem{Status: http.StatusServiceUnavailable, Code: "l1-unavailable", Cause: err,
			Detail: "Redis has not confirmed the invalidation; repeat the request when it has recovered"}
	}
	return nil
}

// Inherit gives a namespace the deployments of its predecessor.
func (o *Operator) Inherit(ctx context.Context, namespace string) (deploy.Deployment, error) {
	return o.Deployments.Inherit(ctx, namespace)
}

// Reload implements admin.Service.
func (o *Operator) Reload(ctx context.Context, dryRun bool) (health.Reloaded, error) {
	done, err := o.Reloader.Reload(ctx, dryRun)
	if faults := faultsOf(err); len(faults) > 0 {
		return health.Reloaded{}, &admin.RefusedError{Restart: errors.As(err, new(*reload.RestartError)), Faults: faults}
	}
	return done, err
}

// faultsOf returns what an operator must correct for a reload to succeed. Other errors appear only in the log.
func faultsOf(err error) (faults []problem.Fault) {
	var (
		invalid  *config.Error
		restart  *reload.RestartError
		eviction *backend.EvictionError
	)
	switch {
	case errors.As(err, &invalid):
		for _, f := range invalid.Faults {
			faults = append(faults, problem.Fault{File: f.File, Line: f.Line, Column: f.Column, Path: f.Path, Message: f.Message})
		}
	case errors.As(err, &restart):
		for _, field := range restart.Fields {
			faults = append(faults, problem.Fault{Path: field, Message: "changing this field requires a restart"})
		}
	case errors.As(err, &eviction):
		faults = append(faults, problem.Fault{Path: "redis.eviction-policy", Message: eviction.Error()})
	case errors.Is(err, reload.ErrNoFile), errors.As(err, new(*reload.ReadError)):
		faults = append(faults, problem.Fault{Message: err.Error()})
	}
	return faults
}
