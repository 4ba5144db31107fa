// Package tenants stores the tenants that are managed through the admin API.
//
// Each tenant has one authenticated record with its definition, tokens and encrypted secrets. Every
// instance has all records in memory, follows a log of them in Redis, and keeps a copy on disk.
//
// The package keeps five rules:
//
//  1. A change is appended to the log by compare-and-set, so it is checked against all earlier ones.
//  2. Copies are merged, never replaced. An instance writes back what Redis has lost, and no older
//     copy restores a revoked token or a deleted tenant (see merge).
//  3. An idle tenant causes no Redis command, and its definition is not parsed.
//  4. A record lists its removed namespaces until their data is gone, so a purge survives a crash.
//  5. A tenant's error is reported only to that tenant and the operator, and stops nothing else.
//
// The errors of the API's methods are of type *problem.Problem.
package tenants

import (
	"context"
	"log/slog"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/purge"
	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/host/internal/registry"
	"github.com/cocache/cocache/host/internal/usage"
	"github.com/cocache/cocache/runtime/notice"
)

const (
	// pollInterval is how often an instance reads the log. It bounds the delay of a rollout.
	pollInterval = 250 * time.Millisecond
	// bulkRecords are so many records between two polls that they come from a start.
	bulkRecords = 10_000
)

// Registry runs the tenants' namespaces; *registry.Registry implements it.
type Registry interface {
	Refresh(tenant string)
	AwaitClosed(ctx context.Context, tenant string) error
	CheckTenant(ctx context.Context, name string, t *registry.Tenant) error
}

// Purger deletes the data of namespaces; *purge.Purger implements it.
type Purger interface {
	Purge(ctx context.Context, s purge.Selection) (purge.Report, error)
	PurgeLocal(s purge.Selection) (directories int, err error)
}

// Usage accounts for what tenants use; *usage.Ledger implements it.
type Usage interface {
	Report(ctx context.Context, tenant, id string, namespaces []string) (usage.Report, error)
	Delete(ctx context.Context, tenant, id string) error
}

// Options are the parts of a service that tenants depend on.
type Options struct {
	// Configured is set if the first configuration has tenants. Requests must then wait for the start.
	Configured  bool
	Redis       records.Redis // not used with the embedded store
	Embedded    bool
	Host, ID    string // of this instance
	Registry    Registry
	Purger      Purger
	Usage       Usage
	Deployments Deployments
	// RulesChanged is called when invalidate-on rules may have changed. It must not block.
	RulesChanged func()
	Log          *slog.Logger
}

// Manager is safe for concurrent use after Init. It and the registry refer to each other, so the zero
// Manager can be given to the registry first, as a catalog without tenants.
type Manager struct {
	opts  Options
	store *store
	cfg   atomic.Pointer[config.Config] // nil until the records have been loaded

	loading  atomic.Bool
	resigned atomic.Pointer[config.Deploy]    // whose keys have signed all deployments
	settled  atomic.Pointer[records.Position] // see report.Settled
	parsers  chan struct{}                    // slots for reading request bodies
	changes  *prometheus.CounterVec
	synced   atomic.Int64 // Unix nanoseconds of the last successful poll

	reportDue, purgeDue chan struct{}
	purging             sync.Map // context.CancelFunc by the ID of the tenant that is being purged
	diskNotice          notice.Notice

	ctx     context.Context
	cancel  context.CancelFunc
	started sync.Once
	tasks   sync.WaitGroup
}

// Init connects the manager. It does nothing further until Apply is given a tenants section.
func (m *Manager) Init(o Options) {
	if o.Embedded {
		o.Redis = nil // it is lost with the process, so only the disk counts
	}
	m.opts, m.store, m.changes = o, newStore(o.Redis, o.Log, m.installed), newChangeCounter()
	m.parsers, m.reportDue, m.purgeDue = make(chan struct{}, maxParsers), make(chan struct{}, 1), make(chan struct{}, 1)
	m.settled.Store(new(records.Position))
	m.ctx, m.cancel = context.WithCancel(context.Background())
}

// Load reads the records, or applies another key or directory. At the start, the disk copy applies
// while Redis is unreachable.
func (m *Manager) Load(ctx context.Context, cfg *config.Config) {
	if !cfg.Tenants.Enabled() {
		return
	}
	_ = m.store.inTurn(m.ctx, func() error { // fails only after Close
		if err := m.store.configure(m.ctx, cfg.Deploy); err != nil {
			m.opts.Log.Error("cannot read the disk copy of the tenants", "error", err)
		}
		if m.cfg.Load() == nil && m.store.redis != nil {
			m.loading.Store(m.store.redis.pull(ctx) != nil) // repeated by the first poll
		}
		return nil
	})
	m.cfg.Store(cfg)
}

// Loading reports whether the instance has yet to read all records from Redis for the first time.
func (m *Manager) Loading() bool { return m.loading.Load() }

// Apply loads a configuration that Check has accepted. From then on, the manager follows changes.
func (m *Manager) Apply(ctx context.Context, cfg *config.Config) {
	if m.Load(ctx, cfg); !cfg.Tenants.Enabled() {
		return
	}
	m.started.Do(func() {
		m.synced.Store(time.Now().UnixNano())
		m.tasks.Go(func() { m.every(pollInterval, nil, m.poll) })
		m.tasks.Go(func() { m.every(purgeInterval, m.purgeDue, m.settler()) })
		m.tasks.Go(func() { m.every(pollInterval, nil, m.resigner()) })
		if m.opts.Redis != nil {
			m.tasks.Go(m.publishReports)
		}
	})
}

// Close stops the manager's work and saves the latest changes.
func (m *Manager) Close() {
	m.cancel()
	m.tasks.Wait()
	_ = m.save(context.Background()) // it logs its error
}

// every runs task now, then periodically and whenever due is notified, until Close.
func (m *Manager) every(interval time.Duration, due <-chan struct{}, task func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for m.ctx.Err() == nil {
		task()
		select {
		case <-m.ctx.Done():
		case <-ticker.C:
		case <-due:
		}
	}
}

func notify(due chan<- struct{}) {
	select {
	case due <- struct{}{}:
	default:
	}
}

func (m *Manager) poll() {
	_ = m.store.inTurn(m.ctx, func() error { // only Redis can fail, and its client logs that
		if err := m.store.sync(m.ctx); err != nil {
			return err
		}
		m.loading.Store(false)
		if m.synced.Store(time.Now().UnixNano()); m.store.redis == nil {
			return nil
		}
		return m.store.redis.compact(m.ctx)
	})
	if m.store.position() != *m.settled.Load() {
		notify(m.reportDue)
		notify(m.purgeDue)
	}
	_ = m.save(m.ctx) // repeated at the next poll
	if m.store.installs.Swap(0) >= bulkRecords {
		debug.FreeOSMemory() // an instance whose tenants are idle would keep the garbage for minutes
	}
}

func (m *Manager) save(ctx context.Context) error {
	err := m.store.save(ctx)
	if err != nil && ctx.Err() == nil && m.diskNotice.Due() {
		m.opts.Log.Error("cannot write the disk copy of the tenants; check deploy.dir", "error", err)
	}
	return err
}

// installed puts a new revision of a record into effect.
func (m *Manager) installed(old, r record) {
	if name := max(old.Name, r.Name); name != "" { // one of them may be empty
		m.opts.Registry.Refresh(name)
	}
	if old.Replicated || r.Replicated {
		m.opts.RulesChanged()
	}
	if cancel, running := m.purging.Load(r.ID); running && hasFinishedPurge(old, r) {
		cancel.(context.CancelFunc)() // another instance was faster, and the names may be used again
	}
}
