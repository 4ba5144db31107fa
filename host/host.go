// Package host runs a service of many namespaces from one configuration: it
// opens what the configuration names, serves it, puts another configuration in its place
// while it serves, and ends it in good order.
//
// Open does everything that can fail before a namespace is served, so that a service that
// started is sound; whoever asks meanwhile is told that it starts. A Redis that is away is
// not a failure, only not ready. Run serves until its context ends and then drains, and
// Close ends the rest. It owns no protocol: the cache is package runtime/cache's, loaders
// are opened by loading, the data plane is httpapi's and respapi's, health and metrics are
// admin's.
package host

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/admin/metrics"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/cdc"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/loading"
	"github.com/cocache/cocache/host/notify"
	"github.com/cocache/cocache/host/telemetry/tracing"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/l1"
)

// Host is an open service.
type Host struct {
	o           Options
	log         *slog.Logger
	embedded    *embedded.Server // nil with a real Redis
	redis       *l1.Client
	feed        feed
	group       cache.Group
	evictions   *evictions
	credentials *redisCredentials
	opener      *loading.Opener
	deployments *deploy.Manager
	logs        tenantLogs
	metrics     *metrics.Metrics
	started     time.Time
	fronts      []*front
	served      chan error     // has one for each front that serves no more
	servers     sync.WaitGroup // of the fronts
	manager     *notify.Manager
	life        atomic.Int32  // a lifeStage
	stood       atomic.Bool   // Redis and every subscription were there once
	opened      chan struct{} // closed when everything is open

	stays  context.Context // ends when the service is to end: what it only prepares is given up
	leave  context.CancelCauseFunc
	lasts  context.Context // ends when the service has no time left: what is under way is cut off
	cutOff context.CancelFunc

	now     atomic.Pointer[generation]
	reloads *reloads

	replicas   atomic.Pointer[[]replica]
	watermarks cdc.Watermarks
	verifying  sync.Map // names of the namespaces that are being verified
}

// Options of a Host.
type Options struct {
	Logger  *slog.Logger
	Version string
	// Worker is the command line of a process that calls loading.ServeWorker.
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

// Open takes the addresses of a service and prepares it. If ctx ends, or Drain is called,
// before that is done, the error is ErrEnding.
func Open(ctx context.Context, cfg *config.Config, o Options) (*Host, error) {
	h := &Host{o: o, log: o.Logger, metrics: metrics.New(o.Version), started: time.Now(), opened: make(chan struct{}),
		opener: loading.NewSupervisedOpener(o.Logger, o.Worker), manager: notify.New(o.Logger)}
	h.stays, h.leave = context.WithCancelCause(context.Background())
	h.lasts, h.cutOff = context.WithCancel(context.Background())
	h.reloads = newReloads(h.lasts, h.log)
	h.now.Store(h.starting(cfg))
	defer context.AfterFunc(ctx, h.Drain)()
	if err := h.open(cfg); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

func (h *Host) open(cfg *config.Config) error {
	h.reloads.one.Lock() // whoever asks for another configuration has to wait for this one
	defer h.reloads.one.Unlock()
	read := marksOf(cfg.Files) // before loaders are compiled, which may take long
	h.reloads.read.Store(&read)
	if err := h.openFronts(cfg.Listen); err != nil { // an address in use is known before anything else is done
		return err
	}
	if err := h.openRedis(cfg); err != nil {
		return err
	}
	h.openDeployments()
	h.openTenantLogs()
	h.metrics.State(func() metrics.State { return h.status(context.Background()).Metrics() }) // bounded by command-timeout
	h.metrics.Replication(h.replicationMetrics)
	if h.o.LogDropped != nil {
		h.metrics.LogLines(h.o.LogDropped)
	}
	h.serve()
	first, err := h.prepare(h.stays, cfg)
	if err != nil {
		return err
	}
	h.adopt(first)
	h.awaitReplication()
	h.life.Store(serving)
	close(h.opened)
	return nil
}

// Close ends everything that Open opened, the namespaces first so that their
// leases are given back while Redis is there. What is under way has what Run has left of
// shutdown.timeout, and so have pending invalidations.
func (h *Host) Close() error {
	h.Drain() // no reload begins any more
	err := h.shut()
	h.stopReplication()
	h.closeDeployments()
	h.reloads.wait()
	err = errors.Join(err, h.late(h.now.Load().close(h.lasts, &generation{}, h.reloads.backlogs)))
	h.opener.Close()
	h.reloads.backlogs.flushing.Wait()
	if h.feed != nil {
		h.feed.Close()
	}
	h.logs.close()
	if h.redis != nil {
		h.redis.Close()
	}
	if h.embedded != nil {
		h.embedded.Close()
	}
	return err
}
