package operator

import (
	"context"
	"errors"
	"fmt"

	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/internal/instance/lifecycle"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
	"github.com/cocache/cocache/host/telemetry/metrics"
	"github.com/cocache/cocache/loaders/wasm"
	"github.com/cocache/cocache/runtime/l1"
)

// Status implements admin.Service. It probes Redis, which takes at most one command timeout.
func (o *Operator) Status(ctx context.Context) health.Status {
	view, self := o.Registry.View(), o.Roster.Self()
	redisErr, subscribed := o.Backend.Redis.Probe(ctx), o.Backend.Feed.Up()
	status := health.Status{
		Version: self.Version, Started: self.Started, Readiness: o.readiness(redisErr, subscribed), Life: o.Lifecycle.Stage().String(),
		Redis:         health.Redis{Up: redisErr == nil, Embedded: view.Config.Redis.Embedded()},
		Subscription:  health.Subscription{Up: subscribed},
		Configuration: health.Configuration{Generation: view.Generation, Since: view.Since, Digest: self.ConfigDigest},
	}
	if reason := wasm.WhyInterpreted(); reason != nil {
		status.WasmInterpreted = reason.Error()
	}
	if last := o.Reloader.Last(); last != nil {
		status.Configuration.LastReload = &health.Reload{At: last.At, OK: last.Err == nil, Errors: faultsOf(last.Err)}
	}
	return o.addRegion(o.Replication.AddStatus(status), view.Config.Region)
}

// DiskStatus implements admin.Service.
func (o *Operator) DiskStatus(tenant string) *health.Disk {
	if tenant == "" {
		return o.Disk.Status()
	}
	return o.Disk.TenantStatus(tenant, o.Registry.View().TenantID(tenant))
}

// Instances returns the fleet, or nil if Redis does not answer.
func (o *Operator) Instances(ctx context.Context) []roster.Instance {
	all, _ := o.Roster.List(ctx) // the status reports the state of Redis
	return all
}

// Conflicts describes the namespaces that this instance and one of the others do not agree on.
func (o *Operator) Conflicts(ctx context.Context, instances []roster.Instance) []string {
	return o.Roster.Conflicts(ctx, instances)
}

// Vanished describes the instances that may have lost invalidations, or returns "".
func (o *Operator) Vanished() string { return o.Member.Warning() }

// RedisWarnings returns the risks of Redis's memory settings. It reads them again.
func (o *Operator) RedisWarnings(ctx context.Context) []string { return o.Capacity.Warnings(ctx) }

// Metrics returns the part of the status that is exported as metrics.
func (o *Operator) Metrics() metrics.State {
	state := o.Status(context.Background()).Metrics()
	state.PendingSweeps = o.Backend.Redis.PendingSweeps() + o.Removals.Pending()
	return state
}

// readiness asks for traffic once Redis has run a script and all subscriptions are confirmed.
// Losing Redis later, or a part of a cluster at any time, only degrades the service, unless
// readiness.require-redis is set.
func (o *Operator) readiness(redisErr error, subscribed bool) health.Readiness {
	switch stage := o.Lifecycle.Stage(); {
	case stage == lifecycle.Starting:
		return health.Readiness{Status: health.NotReady, Reason: "starting, " + o.Reloader.Progress()}
	case stage != lifecycle.Serving:
		return health.Readiness{Status: health.NotReady, Reason: "shutting down"}
	}
	reason := "the invalidation subscription is down"
	backlogErr := o.Registry.BacklogError()
	switch rejected := o.Backend.Feed.Err(); {
	case redisErr != nil:
		reason = l1.Trouble(redisErr)
	case rejected != nil:
		reason += ": " + l1.Trouble(rejected)
	case backlogErr != nil:
		reason = "invalidations are pending: " + l1.Trouble(backlogErr)
	}
	if redisErr != nil && backlogErr != nil {
		reason += "; invalidations are pending"
	}
	unreadable, wrongKey := o.Catalog.Unreadable()
	switch {
	case wrongKey:
		return health.Readiness{Status: health.NotReady, Reason: catalog.ErrWrongKey.Error()}
	case redisErr == nil && o.Catalog.Loading():
		return health.Readiness{Status: health.NotReady, Reason: "starting, reading the tenants"}
	case redisErr == nil && !o.wasReady.Load() && o.Tenants.Rotating(): // a rolling restart must not go on to drop the old key
		return health.Readiness{Status: health.NotReady, Reason: "starting, signing the tenants' deployments with the new key"}
	case redisErr == nil && subscribed:
		o.wasReady.Store(true)
		if backlogErr != nil {
			break
		}
		if unreadable == 0 {
			return health.Readiness{Status: health.Ready}
		}
		reason = fmt.Sprintf("%d of the tenants' records cannot be read; %s", unreadable, catalog.UnreadableRemedy)
	case !o.wasReady.Load() && !l1.InPart(redisErr), o.Registry.View().Config.Readiness.RequireRedis:
		return health.Readiness{Status: health.NotReady, Reason: reason}
	}
	return health.Readiness{Status: health.Degraded, Reason: reason}
}

// CheckAlive is the check for systemd's watchdog. It fails if a namespace is deadlocked, and does
// not depend on Redis.
func (o *Operator) CheckAlive(ctx context.Context) error {
	answered := make(chan struct{})
	go func() { // it cannot be waited for if the check fails
		defer close(answered)
		o.Registry.Ping()
	}()
	select {
	case <-answered:
		return nil
	case <-ctx.Done():
		return errors.New("a namespace is not responding")
	}
}
