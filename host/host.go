// Package host runs a service of many namespaces from one configuration.
//
// Open does everything that can fail before a namespace is served. An unreachable Redis is not a
// failure; it only makes the service not ready. Run serves until its context ends and then drains,
// and Close releases the rest.
//
// This package only creates the parts of a service, connects them, and stops them in order. No part
// calls back into it. The namespaces belong to host/internal/namespaces/registry.
//
// This package may import host/internal/server, and the folders before that in docs/internals/architecture.md.
package host

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/cdc"
	"github.com/cocache/cocache/host/internal/control/purge"
	"github.com/cocache/cocache/host/internal/control/reload"
	"github.com/cocache/cocache/host/internal/control/replication"
	"github.com/cocache/cocache/host/internal/control/tenantapi"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/diagnosis/answers"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/internal/instance/backend"
	"github.com/cocache/cocache/host/internal/instance/disk"
	"github.com/cocache/cocache/host/internal/instance/lifecycle"
	"github.com/cocache/cocache/host/internal/instance/memory"
	"github.com/cocache/cocache/host/internal/namespaces/access"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/host/internal/namespaces/registry"
	"github.com/cocache/cocache/host/internal/region"
	"github.com/cocache/cocache/host/internal/region/mirror"
	"github.com/cocache/cocache/host/internal/server"
	"github.com/cocache/cocache/host/internal/server/admin"
	"github.com/cocache/cocache/host/internal/server/admin/operator"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/host/internal/tenants/capacity"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
	"github.com/cocache/cocache/host/internal/tenants/quota"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/host/internal/tenants/usage"
	"github.com/cocache/cocache/host/telemetry/metrics"
	"github.com/cocache/cocache/host/telemetry/tracing"
	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
)

// Host is an open service.
type Host struct {
	log      *slog.Logger
	reloadOn <-chan os.Signal

	// In the order of their creation. Each is complete when it is created, and uses only those above it.
	lifecycle   *lifecycle.Lifecycle
	systemd     *lifecycle.Systemd
	resources   memory.Resources
	listeners   *server.Listeners
	backend     *backend.Backend
	disk        disk.Disk
	roster      *roster.Roster
	catalog     *catalog.Catalog
	logs        *tenantlog.Store
	deployments *deploy.Manager
	storage     *quota.Monitor
	usage       *usage.Ledger
	accounts    *account.Book
	loaders     *loading.Opener
	region      *region.Region // nil without a region section
	registry    *registry.Registry
	queueSaver  *registry.QueueSaver
	capacity    *capacity.Monitor
	replication *replication.Consumers
	fileNames   *purge.Names
	removals    *purge.Queue
	mirror      *mirror.Mirror // nil without a region section
	tenants     *tenantapi.Manager
	reloader    *reload.Reloader
	member      *roster.Member // nil with the embedded store
	operator    *operator.Operator
	handlers    *server.Handlers
}

// Options of a Host.
type Options struct {
	Logger  *slog.Logger
	Version string
	// Worker is the command line of a process that calls ServeWorker.
	Worker []string
	// Tracer follows requests and loads; nil: nobody does.
	Tracer *tracing.Tracer
	// LogDropped is how many lines the Logger has lost; nil: nobody counts them.
	LogDropped func() uint64
	// Levels are those of the Logger; nil: they cannot be changed.
	Levels admin.Level
	// Read reads the configuration again, for Reload; nil: there is none to read.
	Read func() (*config.Config, error)
	// ReloadOn reloads each time that something comes; nil: nothing does.
	ReloadOn <-chan os.Signal
}

// Open listens on the configured addresses and opens the namespaces. If ctx ends before that is
// done, the error is ErrEnding. The caller must close the Host.
func Open(ctx context.Context, cfg *config.Config, o Options) (*Host, error) {
	h, err := assemble(cfg, o)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, h.lifecycle.Stop)()
	h.listeners.Serve(h.handlers) // probes are answered while the loaders are compiled
	if err := h.reloader.Start(cfg); err != nil {
		return nil, errors.Join(err, h.Close(), h.UndeliveredInvalidations())
	}
	h.member.Start()
	h.capacity.Warnings(h.lifecycle.Stopping()) // which it logs
	h.reloader.SetStep("waiting for database replication")
	h.replication.AwaitStart(h.lifecycle.Stopping())
	h.reloader.SetStep("catching up with the other regions")
	h.region.AwaitStart(h.lifecycle.Stopping())
	h.lifecycle.Started()
	return h, nil
}

// assemble creates and connects the parts of a service that has no namespaces yet.
func assemble(cfg *config.Config, o Options) (_ *Host, err error) {
	log, m := o.Logger, metrics.New(o.Version)
	h := &Host{log: log, reloadOn: o.ReloadOn, lifecycle: lifecycle.New(), systemd: lifecycle.NewSystemd(log)}
	h.resources = memory.NewResources(cfg, log)
	if h.listeners, err = server.Listen(cfg.Listen, h.resources.Memory, log); err != nil {
		h.resources.Close()
		return nil, err
	}
	if h.backend, err = backend.Open(cfg, m, log); err != nil {
		h.resources.Close()
		return nil, errors.Join(err, h.listeners.Shutdown(context.Background()))
	}
	h.disk = disk.Open(cfg, log)
	h.roster = roster.New(h.backend.Redis, o.Version)
	self := h.roster.Self()
	var shared records.Redis // the embedded store has no other instance to share with
	if !cfg.Redis.Embedded() {
		shared = h.backend.Redis
	}
	h.catalog = catalog.New(catalog.Options{Enabled: cfg.Tenants.Enabled(), Redis: shared, Log: log})
	h.logs = tenantlog.NewStore(h.backend.Logs, self.Name())
	invalidations := tenantlog.InvalidationsOf(h.logs)
	h.deployments = deploy.NewManager(h.backend.Redis, h.roster, invalidations, h.resources.Memory, log)
	watermarks := new(cdc.Watermarks) // consumers advance them, and caches with max-lag read them
	h.storage = &quota.Monitor{Redis: h.backend.Redis, Log: log}
	h.usage = usage.New(h.backend.Redis, h.storage, h.catalog, log)
	h.accounts = account.NewBook(account.Options{Terms: h.catalog.Terms, Ledger: h.usage, MaxConnections: h.listeners.MaxConnections,
		Buffers: h.resources.Buffers, Memory: h.resources.Memory, HasTenants: cfg.Tenants.Enabled()})
	h.catalog.Subscribe(func(c catalog.Change) {
		if c.New.Deleted {
			h.accounts.Close(c.New.ID)
		}
		if c.New.Deleted && c.Old.Plan != "" {
			h.usage.NoteDeletion(c.Old.Name, c.Old.ID, c.Old.Plan)
		}
	})
	var definitions registry.Catalog
	if cfg.Tenants.Enabled() {
		definitions = h.catalog
	}
	h.loaders = loading.NewOpener(loading.Options{Log: log, Logs: h.logs, Worker: o.Worker, Resources: h.resources, Disk: h.disk.Store,
		ReportCPU: func(tenant string, cpu time.Duration) { h.accounts.Of(tenant).ChargeCPU("", cpu) }})
	h.region = region.New(cfg, region.Options{Redis: h.backend.Redis, Tenants: h.catalog, Storage: h.storage, UntilStop: h.lifecycle.UntilStop, Log: log,
		Invalidations: invalidations})
	keyStats := keystats.New(self.ID)
	errorCounter := &access.ErrorCounter{Counts: new(answers.Counter), Owners: h.catalog, Log: log,
		IsConfigured: func(name string) bool { return h.registry.View().IsConfigured(name) },
		Counted:      func(scope, code string) { h.registry.View().CountClientError(scope, code) }}
	h.capacity = capacity.New(capacity.Options{Redis: h.backend.Redis, Config: func() *config.Config { return h.registry.View().Config }, Catalog: h.catalog, Log: log,
		Evicted: func(namespace string, bytes int64) { h.registry.CountEvicted(namespace, bytes) }})
	h.registry = registry.New(h.lifecycle.Deadline(), cfg, registry.Options{Redis: h.backend.Redis, Feed: h.backend.Feed,
		Catalog: definitions, Region: h.region, Accounts: h.accounts, Usage: h.usage, TenantOpened: h.backend.TenantOpened,
		Memory: h.resources.Usage, Resources: h.resources, Invalidations: invalidations, KeyStats: keyStats, Errors: errorCounter,
		Loaders: h.loaders, Deployments: h.deployments, Watermarks: watermarks, Gate: h.capacity, Metrics: m, Tracer: o.Tracer, Log: log})
	h.queueSaver = h.registry.SaveQueues()
	h.replication = replication.New(h.registry, h.catalog, h.backend.Redis, watermarks, log)
	purger := purge.New(cfg, purge.Options{Redis: h.backend.Redis, LogRedis: h.backend.Logs, Logs: h.logs, Deployments: h.deployments,
		CompiledDir: h.loaders.UploadCacheDir(), Disk: h.disk.Store})
	h.fileNames = purge.NewNames(purger, h.region, log)
	h.removals = purge.NewQueue(purge.QueueOptions{Catalog: h.catalog, Registry: h.registry, Storage: purger, Usage: h.usage,
		Region: h.region, Redis: shared, Self: self, Log: log})
	h.mirror = mirror.New(cfg, mirror.Options{Peers: h.region, Redis: h.backend.Redis, Catalog: h.catalog, Deployments: h.deployments,
		Rollouts: h.removals, Usage: h.usage, UntilStop: h.lifecycle.UntilStop, Log: log})
	h.tenants = tenantapi.New(tenantapi.Options{Catalog: h.catalog, Registry: h.registry, Rules: h.replication, Capacity: h.capacity, Removals: h.removals,
		Usage: h.usage, Deployments: h.deployments, Mirror: h.mirror, ChargeCPU: h.loaders.ChargeCPU, Log: log})
	h.reloader = reload.New(reload.Options{Read: o.Read, Registry: h.registry, Backend: h.backend, Listeners: h.listeners,
		Loaders: h.loaders, Deployments: h.deployments, Catalog: h.catalog, Tenants: h.tenants, Replication: h.replication, Metrics: m, Lifecycle: h.lifecycle,
		Region: h.region, Mirror: h.mirror, Names: h.fileNames, Resources: h.resources, Systemd: h.systemd, Log: log, Roster: h.roster})
	if !cfg.Redis.Embedded() {
		h.member = roster.NewMember(roster.MemberOptions{Self: h.roster.Self, Redis: h.backend.Redis, Dir: h.registry.SpoolDir,
			Sweep: cfg.Redis.AfterFailover == "sweep", Log: log})
	}
	h.operator = operator.New(operator.Parts{Lifecycle: h.lifecycle, Backend: h.backend, Registry: h.registry, Reloader: h.reloader,
		Replication: h.replication, Region: h.region, Mirror: h.mirror, FileNames: h.fileNames, Removals: h.removals, Deployments: h.deployments, Roster: h.roster,
		Catalog: h.catalog, Tenants: h.tenants, Capacity: h.capacity, LocalBudget: h.resources.Local, Disk: h.disk, Figures: m.Figures,
		KeyStats: keyStats, Invalidations: invalidations, Member: h.member, Errors: errorCounter.Counts}, shared)
	h.handlers = &server.Handlers{Version: o.Version, Registry: h.registry, Operator: h.operator, Catalog: h.catalog, Tenants: h.tenants, Deployments: h.deployments,
		Region: h.region, Mirror: h.mirror, Logs: h.logs, Lifecycle: h.lifecycle, Metrics: m, Tracer: o.Tracer, Log: log, LogLevel: o.Levels}

	m.Register(h.deployments)
	m.Register(h.tenants)
	m.Register(h.disk)
	if h.region != nil {
		m.Register(region.Metrics(h.region.Stats))
		m.Register(mirror.Metrics(h.mirror.Followers))
	}
	m.Register(memory.BudgetMetrics(h.resources.Local, h.resources.Buffers.Usage))
	m.Register(memory.WatchBuffers(h.resources.Buffers, log))
	m.Register(h.capacity.Metrics())
	m.Register(h.operator.Fleet.FailureMetrics())
	m.State(h.operator.Metrics)
	m.Replication(h.replication.Metrics)
	if o.LogDropped != nil {
		m.LogLines(o.LogDropped)
	}
	return h, nil
}

// Run serves until ctx ends or it is drained. The service then reports that it is not ready,
// keeps serving for shutdown.delay while it sends connected clients away, and finishes running
// requests for up to shutdown.timeout. Cutting off slower requests is not an error.
func (h *Host) Run(ctx context.Context) error {
	defer context.AfterFunc(ctx, h.lifecycle.Stop)()
	defer h.startBackgroundTasks()()
	h.log.Info("serving", append(h.listeners.LogAttrs(), "namespaces", len(h.registry.View().Config.Namespaces))...)
	h.reloader.ReportReady()
	select {
	case err := <-h.listeners.Stopped():
		return err
	case <-h.lifecycle.Stopping().Done():
	}
	shutdown := h.registry.View().Config.Shutdown
	h.log.Info("draining", "delay", shutdown.Delay, "timeout", shutdown.Timeout)
	h.systemd.Stopping("draining")
	h.listeners.Dismiss(shutdown.Delay)
	h.lifecycle.Leave()
	time.Sleep(shutdown.Delay)
	return h.stopListening()
}

func (h *Host) startBackgroundTasks() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var tasks sync.WaitGroup
	tasks.Go(func() { h.operator.Status(ctx) }) // readiness remembers that Redis was up, even if nobody asks
	tasks.Go(func() { h.operator.Fleet.Run(ctx) })
	tasks.Go(func() { h.reloader.OnSignal(ctx, h.reloadOn) })
	tasks.Go(func() { h.reloader.WatchFiles(ctx) })
	tasks.Go(func() { h.roster.Run(ctx) })
	tasks.Go(func() { h.logs.Run(ctx) })
	tasks.Go(func() { h.storage.Run(ctx, h.registry.StorageQuotas) })
	tasks.Go(func() { h.capacity.Run(ctx) })
	tasks.Go(func() { h.usage.Run(ctx) })
	tasks.Go(func() { h.fileNames.Run(ctx) })
	tasks.Go(func() { h.resources.Run(ctx) })
	tasks.Go(func() { child.BuryOrphans(ctx) })
	tasks.Go(func() { h.systemd.Watch(ctx, h.operator.CheckAlive) })
	return func() { cancel(); tasks.Wait() }
}

// Close stops the parts in the reverse order of their dependencies, so that the namespaces release
// their leases while Redis is connected. Running work and queued invalidations get what Run has
// left of shutdown.timeout. Invalidations that can be neither delivered nor saved are an error.
func (h *Host) Close() error {
	h.lifecycle.Stop()
	err := h.stopListening()
	h.reloader.Wait() // it could start consumers and followers
	h.mirror.Close()
	h.region.Close()
	h.removals.Close()
	h.catalog.Close()
	h.replication.Close()
	h.deployments.Close()
	h.member.Stop()
	err = errors.Join(err, h.ignoreTimeout(h.registry.Close()), h.registry.LostInvalidations())
	h.queueSaver.Stop()
	h.member.Leave(h.registry.QueueOutcome())
	h.usage.Close()
	h.loaders.Close()
	err = errors.Join(err, h.disk.Close())
	h.backend.Close()
	h.resources.Close()
	return err
}

// UndeliveredInvalidations returns ErrUndelivered if Close has left saved invalidations, and otherwise nil.
func (h *Host) UndeliveredInvalidations() error { return h.registry.UndeliveredInvalidations() }

// stopListening starts shutdown.timeout and waits for running requests. A second call does nothing.
func (h *Host) stopListening() error {
	if !h.lifecycle.Drain(h.registry.View().Config.Shutdown.Timeout) {
		return nil
	}
	return h.ignoreTimeout(h.listeners.Shutdown(h.lifecycle.Deadline()))
}

// ignoreTimeout only logs an error that follows shutdown.timeout, which the operator has chosen.
func (h *Host) ignoreTimeout(err error) error {
	if err == nil || h.lifecycle.Deadline().Err() == nil {
		return err
	}
	h.log.Warn("shutdown.timeout expired; canceled the remaining work", "error", err)
	return nil
}

// Addr returns the address of the listener http, resp, proxy or admin, or "" if there is none.
func (h *Host) Addr(name string) string { return h.listeners.Addr(name) }

// ServeHTTP serves a request like the HTTP listener.
func (h *Host) ServeHTTP(w http.ResponseWriter, r *http.Request) { h.handlers.ServeHTTP(w, r) }

// Admin returns the handler of the admin listener.
func (h *Host) Admin() http.Handler { return h.handlers.Admin() }

// Reloaded is the result of a reload.
type Reloaded struct {
	Generation int      // of the active configuration; it grows by one with each
	Changed    []string // the paths of the changed fields; empty if there was nothing to do
}

// Reload reads the configuration again and applies it, or changes nothing and says why. New
// loaders are opened beside the running ones, and running requests finish on the version of the
// namespace that they began with. A dry run stops after it has tried the new loaders.
func (h *Host) Reload(ctx context.Context, dryRun bool) (Reloaded, error) {
	done, err := h.reloader.Reload(ctx, dryRun)
	return Reloaded{Generation: done.Generation, Changed: done.Changed}, err
}
