package deploy

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
)

// Follower keeps one open namespace at its live version. It has no goroutine: the manager's queue
// syncs it.
//
// Its owner calls Resolve, serves the result, and then calls Start. Calls of Start, Configure and
// Stop must not overlap.
type Follower struct {
	m       *Manager
	runtime Runtime
	name    string
	tenant  string // empty for a configured namespace
	log     *slog.Logger
	store   store
	memory  loadmem.Share // unlimited for a configured namespace

	// Set by Start.
	startedAt time.Duration // as in pauseDetector; 0 if Redis was unreachable
	number    int64         // spreads the turns of resting followers
	ctx       context.Context
	cancel    context.CancelFunc

	// Used only in the namespace's turn.
	saved   savedCopy
	lacking uint64  // the last revision whose code it has asked the other instances for
	resting bool    // the last report said so
	noted   *uint64 // the revision in Redis of which the manager's watcher was told last

	settings     atomic.Pointer[settings]
	freshness    *records.Freshness // of the known record
	watch        watch
	uploadSlot   chan struct{}
	attempts     rateLimiter
	rollbacks    rateLimiter
	recordNotice notice.Notice
	diskNotice   notice.Notice

	mu      sync.Mutex
	state   state         // guarded by mu
	changed chan struct{} // guarded by mu; closed and replaced when state is updated
	timer   *time.Timer   // guarded by mu; for the next sync
}

// settings are the parts of a follower that a reload can change.
type settings struct {
	config.Deploy
	heartbeat     time.Duration
	historyBytes  int64
	disk          disk
	shared        bool // other instances can use the same Redis
	needsDisk     bool // the disk has the only lasting copy, and the operator has not agreed to lose it
	hasConfigured bool // the configuration has an initial loader
}

type state struct {
	record     record        // the latest authentic copy
	readAt     time.Duration // when the last read that Redis answered began
	recordErr  error         // why the record in Redis cannot be used
	activation activation

	waitingRollbacks int // for the uploadSlot
}

// NewFollower returns a follower for a deployable namespace of cfg. One that is never started
// needs no Stop.
func (m *Manager) NewFollower(cfg *config.Config, ns config.Namespace, runtime Runtime) *Follower {
	f := &Follower{m: m, runtime: runtime, name: ns.Name, tenant: nsname.Parse(ns.Name).Tenant, log: m.log.With("namespace", ns.Name),
		store: store{m.redis, ns.Name}, uploadSlot: make(chan struct{}, 1), changed: make(chan struct{}), freshness: records.NewFreshness()}
	if f.tenant != "" {
		f.memory = loadmem.Share{Budget: m.memory, Tenant: ns.TenantName()}
	}
	f.Configure(cfg, ns)
	if m.holdError(f.name) != nil {
		return f
	}
	disk := f.settings.Load().disk
	records.RemoveTempFiles(disk.dir)
	if saved, err := disk.record(); err != nil {
		f.log.Warn("ignoring the disk copy of the deployment record", "error", err)
	} else if saved.Revision >= m.firstRevision(f.name) {
		f.state.record = saved
	}
	return f
}

// Configure applies reloaded settings, and makes the follower check what its Runtime runs.
func (f *Follower) Configure(cfg *config.Config, ns config.Namespace) {
	f.settings.Store(&settings{Deploy: cfg.Deploy, heartbeat: cfg.Redis.Heartbeat, historyBytes: historyBytes(cfg, ns),
		disk: newDisk(f.name, cfg.Deploy), shared: !cfg.Redis.Embedded(), needsDisk: cfg.IsImplicitlyEmbedded(),
		hasConfigured: ns.Loader.Engine != ""})
	f.wake(routine)
}

// Resolve returns the release that the namespace must start with, from Redis or the disk.
func (f *Follower) Resolve(ctx context.Context) Release {
	_, err := f.read(ctx)
	f.m.pauses.offline.Store(errors.As(err, new(*l1.Error)))
	r := f.known()
	if err != nil && len(r.History) == 0 {
		if errors.Is(err, errCorrupt) {
			f.askForRepair(ctx)
		}
		return Release{Err: unknownVersion(err)}
	}
	return f.release(ctx, r)
}

// historyBytes limits a namespace's stored code. Artifacts are never evicted and a tenant cannot
// delete them, so they must leave room for its own entries and for other tenants.
func historyBytes(cfg *config.Config, ns config.Namespace) int64 {
	limit := int64(math.MaxInt64)
	if cfg.Redis.Embedded() {
		limit = cmp.Or(cfg.Redis.EmbeddedMaxBytes, config.DefaultEmbeddedMaxBytes) / 8
		if ns.Tenant != "" { // which can have many such namespaces
			limit /= 8
		}
	}
	if ns.Storage.MaxBytes > 0 {
		limit = min(limit, ns.Storage.MaxBytes/2)
	}
	return limit
}

// Start begins to follow the record. The namespace's previous follower must have been stopped.
func (f *Follower) Start() {
	if !f.m.pauses.offline.Load() {
		f.startedAt = f.m.pauses.now()
	}
	f.ctx, f.cancel = context.WithCancel(f.m.ctx)
	f.watch.begin(f.m.pauses.now()) // a deployment may have been announced just before
	f.m.add(f)
	f.wake(routine)
}

// Stop ends following and withdraws this instance's report. It does not wait; Manager.Close does.
func (f *Follower) Stop() {
	f.m.remove(f)
	f.cancel()
	f.schedule(0)
	f.m.enqueue(f.name, routine)
}

// Report renews this instance's report, because the result of Runtime.StartError may have changed.
func (f *Follower) Report() { f.wake(urgent) }

// wake queues a sync, unless the follower has not been started or has been stopped.
func (f *Follower) wake(p priority) {
	if current, _ := f.m.follower(f.name); current == f {
		f.m.enqueue(f.name, p)
	}
}

// schedule replaces the timer for the next sync. A failed activation is retried earlier, and a
// stopped follower gets no timer.
func (f *Follower) schedule(wait time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.timer != nil {
		f.timer.Stop()
	}
	if f.state.failed() && !f.state.activation.running {
		wait = min(wait, time.Until(f.state.activation.retryAt))
	}
	if f.ctx.Err() == nil {
		f.timer = time.AfterFunc(wait, func() { f.wake(routine) })
	}
}

func (f *Follower) update(change func(*state)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(&f.state)
	close(f.changed)
	f.changed = make(chan struct{})
}

func (f *Follower) snapshot() (state, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state, f.changed
}

func (f *Follower) known() record {
	s, _ := f.snapshot()
	return s.record
}

// await returns when the condition holds or ctx ends.
func (f *Follower) await(ctx context.Context, condition func(state) bool) {
	for {
		s, changed := f.snapshot()
		if condition(s) {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// storedRecord is the content of the record's key.
type storedRecord struct {
	text        string
	revision    uint64 // 0 unless it is authentic
	signedByAll bool
}

// read merges the record in Redis into the known one.
func (f *Follower) read(ctx context.Context) (stored storedRecord, err error) {
	began := f.m.pauses.now()
	if err := f.m.holdError(f.name); err != nil {
		return stored, err
	}
	if stored.text, err = get(ctx, f.m.redis, f.store.recordKey()); err != nil {
		return stored, err
	}
	var r record
	signer := f.settings.Load().disk.signer
	if stored.text != "" {
		r, stored.signedByAll, err = signer.decode(stored.text)
	}
	stored.revision = r.Revision
	r, unanswered := f.store.unlessPurged(ctx, signer, merge(r, f.known()), stored.revision)
	if unanswered != nil {
		return stored, unanswered
	}
	f.update(func(s *state) { s.record, s.readAt, s.recordErr = merge(r, s.record), max(s.readAt, began), err })
	f.freshness.Note(f.m.pauses.start.Add(began))
	return stored, err
}

// refresh is read for a request. It has the follower act on a record that is new to it.
func (f *Follower) refresh(ctx context.Context) error {
	before := f.known().Revision
	_, err := f.read(ctx)
	if f.known().Revision != before {
		f.wake(urgent)
	}
	return err
}

// instance is this instance's report.
func (f *Follower) instance() Instance {
	s, _ := f.snapshot()
	running := f.runtime.Running()
	i := Instance{ID: f.m.id, Host: f.m.host, Version: running.Version, SHA256: running.SHA256, Seen: seenNow()}
	err := cmp.Or(s.recordErr, running.Err, f.runtime.StartError())
	if s.failed() {
		err = s.activation.err
	}
	if err != nil {
		i.Error = loader.Clean(err.Error())
	}
	return i
}
