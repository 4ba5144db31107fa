// Package registry owns the namespaces of a service.
//
// An entry owns everything of a namespace that outlives a change. Its [Version] is immutable, and
// holds the definition, the loader and the cache. Requests acquire a version from a [View] and
// release it. Namespaces are opened, replaced and closed only in change.go.
//
// The registry keeps five rules:
//
//  1. A change is atomic. If it fails, nothing has changed. If it succeeds, one store makes all of
//     its versions visible, together with its configuration.
//  2. A change touches only the namespaces whose definitions differ.
//  3. A version stays open until its requests have released it, or for shutdown.timeout.
//  4. A removed namespace stays open while a replaced loader or join can still read it.
//  5. A removed namespace's queued invalidations are still delivered (I13 in docs/internals/invariants.md), and
//     a new namespace of the same name inherits them. Until then, they are kept on disk for the next process (spool.go).
//
// The namespaces of the configuration stay open. Those of tenants come from a [Catalog]. They are
// opened at their first use and closed when they are idle (tenant.go), or earlier when memory is
// short (evictor.go).
//
// Acquiring and releasing an open namespace take no lock and do not allocate.
//
// This is the main package of the folder namespaces, which has the open namespaces, access to them, their loaders
// and the HTTP cache. The folder may import host/internal/cdc, and the folders before that in
// docs/internals/architecture.md.
package registry

import (
	"context"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/cdc"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/instance/memory"
	"github.com/cocache/cocache/host/internal/namespaces/access"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/host/internal/region"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/host/internal/tenants/quota"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/host/internal/tenants/usage"
	"github.com/cocache/cocache/host/telemetry/metrics"
	"github.com/cocache/cocache/host/telemetry/tracing"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
	"github.com/cocache/cocache/runtime/l1"
)

// Options are what all namespaces share. The caller closes them after the Registry.
type Options struct {
	Redis       *l1.Client
	Feed        channel.Feed
	Loaders     *loading.Opener
	Resources   memory.Resources
	Deployments *deploy.Manager
	Watermarks  *cdc.Watermarks
	Region      *region.Region       // may be nil
	Catalog     Catalog              // nil without tenants
	Accounts    *account.Book        // may be nil
	Errors      *access.ErrorCounter // may be nil
	Usage       *usage.Ledger        // may be nil
	KeyStats    *keystats.Sampler    // may be nil
	Gate        quota.Gate           // may be nil
	Metrics     *metrics.Metrics
	Tracer      *tracing.Tracer // may be nil
	Log         *slog.Logger
	// Memory is measured to close tenants' idle namespaces early when it is short. It may be nil.
	Memory func() memory.Usage
	// TenantOpened is told of each version of a tenant's namespace before it serves. It may be nil.
	TenantOpened func(config.Namespace)

	Invalidations *tenantlog.Invalidations // may be nil
}

// Registry holds the open namespaces. It is safe for concurrent use.
type Registry struct {
	opts     Options
	deadline context.Context // when it ends, closing stops waiting for requests, loads and Redis
	group    cache.Group
	onDemand bool        // it belongs to a tenant, and so defers loaders and subscriptions
	owner    *openTenant // that tenant
	tenants  openTenants

	// changeLock is a mutex whose wait can be canceled. It orders changes, and no request takes it.
	changeLock  chan struct{}
	view        atomic.Pointer[View] // written under changeLock
	entries     sync.Map             // *entry by name; written under changeLock
	readersIdle <-chan struct{}      // guarded by changeLock; that of the latest change
	closed      bool                 // guarded by changeLock

	changes *atomic.Uint64 // counts those of the service and of all its tenants
	quotas  atomic.Pointer[quotaList]

	removed    removedEntries
	spool      *spool
	background sync.WaitGroup // closes what changes have replaced or removed
}

// New returns a registry without namespaces, whose view has generation 0 and the other settings
// of cfg. When deadline ends, the work that closing a namespace waits for is canceled.
func New(deadline context.Context, cfg *config.Config, o Options) *Registry {
	r := newRegistry(deadline, cfg, o)
	r.spool = newSpool(r)
	o.Region.OnSweep(r.clearShared)
	o.Deployments.SweepWith(r.sweep)
	if o.Catalog != nil {
		o.Catalog.Subscribe(r.tenantChanged)
	}
	return r
}

// newRegistry returns the registry of a service or of one tenant.
func newRegistry(deadline context.Context, cfg *config.Config, o Options) *Registry {
	idle := make(chan struct{})
	close(idle)
	r := &Registry{opts: o, deadline: deadline, changeLock: make(chan struct{}, 1), readersIdle: idle, changes: new(atomic.Uint64)}
	r.tenants.ctx, r.tenants.cancel = context.WithCancel(context.Background())
	r.view.Store(&View{Config: withoutNamespaces(cfg), Since: time.Now(), registry: r})
	return r
}

func withoutNamespaces(cfg *config.Config) *config.Config {
	bare := *cfg
	bare.Namespaces = nil
	return &bare
}

// View returns the active configuration with its namespaces.
func (r *Registry) View() *View { return r.view.Load() }

// quotaList is a result of StorageQuotas, which is valid until the next change.
type quotaList struct {
	changes uint64
	quotas  []*quota.Quota
}

// StorageQuotas returns the quotas of the namespaces that have one. They must not be modified.
func (r *Registry) StorageQuotas() []*quota.Quota {
	changes := r.changes.Load() // first, so that a change during the walk outdates the result
	if last := r.quotas.Load(); last != nil && last.changes == changes {
		return last.quotas
	}
	var quotas []*quota.Quota
	for e := range r.everyEntry() {
		if q := e.active().storage; q != nil {
			quotas = append(quotas, q)
		}
	}
	r.quotas.Store(&quotaList{changes, quotas})
	return quotas
}

// BacklogError returns the error of a queued invalidation that keeps failing, in an open or a
// removed namespace, or from an earlier process.
func (r *Registry) BacklogError() error {
	for _, backlog := range r.spool.backlogs("") {
		if err := backlog.Err(); err != nil {
			return err
		}
	}
	for owner := range r.withTenants() {
		for _, e := range slices.AppendSeq(owner.removed.all(), owner.all()) {
			if err := e.backlogError(); err != nil {
				return err
			}
		}
	}
	return nil
}

// clearShared empties the L2 of every open cache that is shared between regions.
func (r *Registry) clearShared() {
	for e := range r.everyEntry() {
		v := e.active()
		if shared, _ := v.config.Shared(); shared {
			v.Space.ClearLocal()
		}
	}
}

// Ping takes and releases the locks of every cache. It returns only if none is deadlocked.
func (r *Registry) Ping() {
	for e := range r.everyEntry() {
		if space := e.active().Space; space != nil {
			space.Stats()
		}
	}
}

// find returns nil if there is no such entry.
func (r *Registry) find(name string) *entry {
	found, _ := r.entries.Load(name)
	e, _ := found.(*entry)
	return e
}

func (r *Registry) all() iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		r.entries.Range(func(_, e any) bool { return yield(e.(*entry)) })
	}
}
