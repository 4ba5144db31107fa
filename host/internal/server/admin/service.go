package admin

import (
	"context"
	"time"

	"github.com/cocache/cocache/host/config/routes"
	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/control/purge"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/diagnosis"
	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/internal/namespaces/access"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/tenants/capacity"
	"github.com/cocache/cocache/runtime/cache"
)

// Service is the running instance, as the admin API uses it. It must be safe for concurrent use.
//
// It checks no token. The API authorizes each request first, and then either filters the result or passes a
// fleetstats.Viewer that does.
type Service interface {
	access.Directory[*Namespace]
	// Names returns those of the open namespaces, in the order in which they are shown.
	Names() []string

	// Status is what probes and metrics need. The next five methods return the parts that it omits.
	Status(ctx context.Context) health.Status
	// DiskStatus describes a tenant's part of this instance's disk, or the whole for "".
	DiskStatus(tenant string) *health.Disk
	// Instances returns those that share this Redis, or nil if Redis does not answer.
	Instances(ctx context.Context) []roster.Instance
	// Conflicts describes the namespaces on which this instance disagrees with one of instances.
	Conflicts(ctx context.Context, instances []roster.Instance) []string
	// Vanished describes the instances that may have lost invalidations, or returns "".
	Vanished() string
	// RedisWarnings returns the risks of Redis's memory settings.
	RedisWarnings(ctx context.Context) []string
	// Followers returns how the regions follow the home region.
	Followers(ctx context.Context) []health.RegionFollower

	// FleetView returns the statistics of all instances for the last minute, and FleetHistory for the last hour.
	FleetView(ctx context.Context, viewer fleetstats.Viewer) fleetstats.View
	FleetHistory(ctx context.Context, viewer fleetstats.Viewer) fleetstats.Chart
	// Diagnose returns the findings for one namespace, and Rank examines all that the viewer sees.
	Diagnose(ctx context.Context, viewer fleetstats.Viewer, storageName string) diagnosis.Report
	Rank(ctx context.Context, viewer fleetstats.Viewer) diagnosis.Ranking
	// RedisMemory returns how full Redis is, or false if that is unknown.
	RedisMemory(ctx context.Context) (capacity.Memory, bool)
	// Storage returns the stored bytes of all namespaces. It may scan Redis if they are older than acceptedAge.
	Storage(ctx context.Context, acceptedAge time.Duration) capacity.Storage
	// Provenance says where a key's entry in Redis came from. It returns nil if Redis cannot be read.
	Provenance(ctx context.Context, storageName, key string) *directory.Provenance

	// Routes returns those of the configuration, and TenantRoutes those of a tenant. Both have storage names.
	Routes() []routes.Spec
	TenantRoutes(tenant string) []routes.Spec
	// TenantsWithRoutes returns their names in order.
	TenantsWithRoutes() []string

	// TakeScan counts a scan of Redis against the limit of a namespace's tenant, or refuses it.
	TakeScan(ctx context.Context, storageName string) *problem.Problem
	// InvalidateKey invalidates a key of a cache as the data API does, which includes the variants of a URL.
	InvalidateKey(ctx context.Context, storageName, key string) (cache.Invalidation, *problem.Problem)
	// SweepAll invalidates every cache, including those of all tenants.
	SweepAll(ctx context.Context) *problem.Problem
	// Purge deletes the data of a namespace from a configuration file. After an error, the report has what it deleted.
	Purge(ctx context.Context, namespace string) (purge.Report, error)
	// Inherit gives a namespace from a configuration file the deployments of its predecessor.
	Inherit(ctx context.Context, namespace string) (deploy.Deployment, error)
	// Rollback deploys the code of an earlier version again. Version 0 is the configured loader.
	Rollback(ctx context.Context, req deploy.Request, version uint64) (deploy.Deployment, error)

	// Reload reads the configuration again. Errors are ErrReloading, ErrEnding and *RefusedError.
	Reload(ctx context.Context, dryRun bool) (health.Reloaded, error)
	// Drain begins what the process does at SIGTERM, and returns.
	Drain()
}
