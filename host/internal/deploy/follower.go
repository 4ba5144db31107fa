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
	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/notice"
)

const (
	// missedReports is the number of heartbeats after which a silent instance is no longer listed.
	missedReports = 3
	// withdrawTimeout bounds the removal of a report at shutdown.
	withdrawTimeout = time.Second
)

// Follower keeps one namespace at its live version. One goroutine syncs with Redis and another
// activates code, so that a slow compilation does not interrupt the instance's reports.
//
// Its owner calls Resolve, serves the result, and then calls Start. Calls of Start, Configure and
// Stop must not overlap.
type Follower struct {
	m       *Manager
	runtime Runtime
	name    string
	log     *slog.Logger
	store   store

	// Set by Start.
	startedAt time.Duration // as in pauseDetector; 0 if Redis was unreachable
	cancel    context.CancelFunc

	settings      atomic.Pointer[settings]
	syncDue       signal
	activationDue signal
	uploadSlot    chan struct{}
	attempts      rateLimiter
	recordNotice  notice.Notice

	mu      sync.Mutex
	state   state         // guarded by mu
	changed chan struct{} // guarded by mu; closed and replaced when state is updated
}

// settings are the parts of a follower that a reload can change.
type settings struct {
	config.Deploy
	heartbeat     time.Duration
	historyBytes  int64
	disk          disk
	hasConfigured bool // the configuration has an initial loader
}

type state struct {
	record    record        // the latest authentic copy
	readAt    time.Duration // when the last read that Redis answered began
	recordErr error         // why the record in Redis cannot be used

	activationErr  error
	failedRevision uint64 // the revision that activationErr belongs to
}

// failed reports whether the last attempt to activate the current record failed.
func (s state) failed() bool { return s.activationErr != nil && s.failedRevision == s.record.Revision }

// NewFollower returns a follower for a deployable namespace of cfg. One that is never started
// needs no Stop.
func (m *Manager) NewFollower(cfg *config.Config, ns config.Namespace, runtime Runtime) *Follower {
	f := &Follower{m: m, runtime: runtime, name: ns.Name, log: m.log.With("namespace", ns.Name), store: store{m.redis, ns.Name},
		syncDue: make(signal, 1), activationDue: make(signal, 1), uploadSlot: make(chan struct{}, 1), changed: make(chan struct{})}
	f.Configure(cfg, ns)
	if m.holdError(f.name) != nil {
		return f
	}
	disk := f.settings.Load().disk
	records.RemoveTempFiles(disk.dir)
	var err error
	if f.state.record, err = disk.record(); err != nil {
		f.log.Warn("ignoring the disk copy of the deployment record", "error", err)
	}
	return f
}

// Configure applies reloaded settings, and makes the follower check what its Runtime runs.
func (f *Follower) Configure(cfg *config.Config, ns config.Namespace) {
	f.settings.Store(&settings{Deploy: cfg.Deploy, heartbeat: cfg.Redis.Heartbeat, historyBytes: historyBytes(cfg, ns),
		disk: newDisk(f.name, cfg.Deploy), hasConfigured: ns.Loader.Engine != ""})
	f.syncDue.notify()
}

// Resolve returns the release that the namespace must start with, from Redis or the disk.
func (f *Follower) Resolve(ctx context.Context) Release {
	_, err := f.read(ctx)
	f.m.pauses.offline.Store(errors.As(err, new(*l1.Error)))
	r := f.known()
	if err != nil && len(r.History) == 0 {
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
	var ctx context.Context
	ctx, f.cancel = context.WithCancel(f.m.ctx)
	f.m.add(f)
	f.m.start(func() { f.syncLoop(ctx) })
	f.m.start(func() { f.activationLoop(urgently(ctx)) })
}

// Stop ends following and withdraws this instance's report. It does not wait; Manager.Close does.
func (f *Follower) Stop() {
	f.m.remove(f)
	f.cancel()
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
	return stored, err
}

func (f *Follower) syncLoop(ctx context.Context) {
	for {
		heartbeat := f.settings.Load().heartbeat
		select {
		case <-f.syncDue:
		case <-time.After(heartbeat):
		case <-ctx.Done():
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawTimeout)
			defer cancel()
			_ = f.store.reports().Withdraw(ctx, f.m.id) // otherwise the report expires
			return
		}
		err := f.sync(ctx)
		if _, ofRedis := errors.AsType[*l1.Error](err); err != nil && !ofRedis && f.recordNotice.Due() { // l1 logs its own errors
			f.log.Error("cannot use the deployment record in Redis; keeping the current loader", "error", err)
		}
		if f.m.holdError(f.name) == nil { // a report would tell others that the namespace never ended
			_ = f.store.reports().Publish(ctx, f.m.id, f.instance(), missedReports*heartbeat) // repeated at the next heartbeat
		}
	}
}

// sync reads the record and restores what Redis has lost. It leaves alone a record that another
// key or a newer release may be able to read.
func (f *Follower) sync(ctx context.Context) error {
	stored, err := f.read(ctx)
	f.activationDue.notify()
	r := f.known()
	if r.Revision == 0 || err != nil && !errors.Is(err, errCorrupt) {
		return err
	}
	if stored.revision == r.Revision && stored.signedByAll {
		return f.restoreArtifact(ctx, r.live())
	}
	for _, d := range r.History {
		if err := f.restoreArtifact(ctx, d); err != nil {
			return err
		}
	}
	swapped, err := f.store.swapRecord(ctx, stored.text, f.settings.Load().disk.signer.encode(r))
	if swapped && stored.revision != r.Revision && len(r.History) > 0 {
		f.m.counters.restores.Inc()
		f.log.Warn("restored a missing, outdated or damaged deployment record in Redis", "version", r.live().Version)
	}
	return err
}

// restoreArtifact uploads the artifact of d if Redis lacks it and this instance has it.
func (f *Follower) restoreArtifact(ctx context.Context, d Deployment) error {
	if d.SHA256 == "" {
		return nil
	}
	if exists, err := f.store.keep(ctx, d.SHA256); exists || err != nil {
		return err
	}
	code := f.localArtifact(d)
	if code == nil {
		return nil
	}
	if err := f.store.upload(ctx, d.SHA256, code); err != nil {
		return err
	}
	_, err := f.store.keep(ctx, d.SHA256)
	return err
}

func (f *Follower) localArtifact(d Deployment) []byte {
	if running := f.runtime.Running(); running.SHA256 == d.SHA256 && running.Code != nil {
		return running.Code
	}
	return f.settings.Load().disk.artifact(d.SHA256)
}

// release returns the live version of r with its code.
func (f *Follower) release(ctx context.Context, r record) Release {
	release := Release{Deployment: r.live(), Generation: r.Generation}
	release.Code, release.Err = f.artifact(ctx, release.Deployment)
	return release
}

// artifact returns nil for the configured loader.
func (f *Follower) artifact(ctx context.Context, d Deployment) ([]byte, error) {
	if d.SHA256 == "" {
		return nil, nil
	}
	if code := f.localArtifact(d); code != nil {
		return code, nil
	}
	code, err := f.store.download(ctx, d)
	if _, ofRedis := errors.AsType[*l1.Error](err); ofRedis {
		return nil, &UnavailableError{err}
	}
	return code, err
}

// behind reports whether the instance should run something else than it does.
func (f *Follower) behind(s state) bool {
	running := f.runtime.Running()
	live := s.record.live()
	if s.record.Revision == 0 {
		// Only an instance that could not tell at its start falls back to the configured loader.
		return running.Version == 0 && running.Err != nil && s.readAt > 0 && s.recordErr == nil
	}
	return running.Err != nil || running.Version != live.Version || running.SHA256 != live.SHA256 || running.Generation < s.record.Generation
}

func (f *Follower) activationLoop(ctx context.Context) {
	var (
		backoff child.Backoff
		retry   <-chan time.Time // non-nil while waiting to retry a failed activation
		saved   savedCopy
	)
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.activationDue:
		case <-retry:
			retry = nil
		}
		s, _ := f.snapshot()
		if !s.failed() {
			backoff, retry = child.Backoff{}, nil
		}
		behind := f.behind(s)
		if retry != nil || !behind && !s.failed() && saved == f.copyOf(s.record, true) {
			continue
		}
		release := f.release(ctx, s.record)
		if c := f.copyOf(s.record, release.Err == nil); c != saved {
			saved = c
			f.save(s.record, release.Code)
		}
		if err := f.activate(ctx, s, release, behind); err != nil {
			retry = time.After(backoff.Ended(0))
		}
	}
}

// savedCopy identifies what was last written to the disk.
type savedCopy struct {
	revision uint64
	settings *settings
	complete bool // with the artifact
}

func (f *Follower) copyOf(r record, complete bool) savedCopy {
	return savedCopy{r.Revision, f.settings.Load(), complete}
}

func (f *Follower) save(r record, code []byte) {
	if r.Revision == 0 {
		return
	}
	if err := f.settings.Load().disk.save(r, code); err != nil {
		f.log.Warn("cannot keep a disk copy of the deployment; it is lost if Redis loses its data while all instances restart", "error", err)
	}
}

// activate switches to release if the instance is behind, and publishes the outcome.
func (f *Follower) activate(ctx context.Context, before state, release Release, behind bool) (err error) {
	if behind {
		if err = release.Err; err == nil {
			err = f.runtime.Activate(ctx, release)
		}
		switch {
		case err == nil:
			f.log.Info("deployment is live on this instance", "version", release.Version, "sha256", release.SHA256)
		case ctx.Err() == nil && !before.failed():
			f.log.Error("cannot run the deployed version; retrying", "version", release.Version, "error", loader.Clean(err.Error()))
		}
	}
	f.update(func(s *state) { s.activationErr, s.failedRevision = err, before.record.Revision })
	f.syncDue.notify() // to report it
	return err
}

// instance is this instance's report.
func (f *Follower) instance() Instance {
	s, _ := f.snapshot()
	running := f.runtime.Running()
	i := Instance{ID: f.m.id, Host: f.m.host, Version: running.Version, SHA256: running.SHA256, Seen: time.Now().UTC().Truncate(time.Second)}
	err := cmp.Or(s.recordErr, running.Err)
	if s.failed() {
		err = s.activationErr
	}
	if err != nil {
		i.Error = loader.Clean(err.Error())
	}
	return i
}
