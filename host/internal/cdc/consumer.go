package cdc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/telemetry/logging"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
)

// Tests shorten these intervals.
var (
	// confirmInterval is how often the checkpoint is saved and the position is sent to the server.
	confirmInterval = 250 * time.Millisecond
	// pollInterval is how often the slot is read. It bounds the time to take over a free slot.
	pollInterval = 500 * time.Millisecond
	// catalogInterval is how often the settings, the publication and the tables are checked.
	catalogInterval = 5 * time.Second
)

// State is an instance's part in consuming a slot.
type State string

const (
	// Starting means that the slot is being created or acquired, or that one of the operator's namespaces waits for a sweep.
	Starting State = "starting"
	// Streaming means that this instance consumes the slot.
	Streaming State = "streaming"
	// Standby means that another instance consumes the slot.
	Standby State = "standby"
	// Failed means that this instance cannot consume the slot, and knows of no other that does.
	Failed State = "failed"
)

// Status describes a Consumer.
type Status struct {
	State State
	// Err is why changes may not be applied. It can be set in every state.
	Err error
	// Lag bounds the age of the changes that are not invalidated yet. LagUnknown means that the
	// stream has not been seen to catch up, so Lag only counts from the Consumer's start.
	Lag        time.Duration
	LagUnknown bool
	// LagBytes is the amount of WAL that is not confirmed.
	LagBytes uint64
	// Keys, Tags, Prefixes and Sweeps count this Consumer's invalidations.
	Keys, Tags, Prefixes, Sweeps uint64
}

// Up reports whether some instance applies every rule.
func (s Status) Up() bool { return s.Err == nil && (s.State == Streaming || s.State == Standby) }

// Consumer applies the changes of one database whenever no other instance does.
type Consumer struct {
	source     Source // without the rules
	caches     Caches
	store      Store
	log        *slog.Logger
	boundedLog *slog.Logger // for lines that every transaction can cause

	stop    context.CancelFunc
	stopped chan struct{}
	wake    chan struct{} // makes the watch loop poll now
	settled chan struct{} // closed when the first attempt has succeeded or failed
	settle  func()

	configured atomic.Pointer[[]Rule]
	loaders    atomic.Pointer[role] // as last seen; nil before that
	warnings   atomic.Pointer[[]RuleWarning]

	started    time.Time
	clock      walClock // used by the watch loop
	watermarks *Watermarks
	reported   []*cache.Watermark // those that make up Status.Lag

	keys, tags, prefixes, sweeps atomic.Uint64
	status                       atomic.Pointer[Status] // without the lag and the counters
}

// Start runs a Consumer until Close. It retries after every failure.
func Start(source Source, caches Caches, store Store, watermarks *Watermarks, log *slog.Logger) *Consumer {
	log = log.With("database", source.Name, "slot", source.Slot)
	c := &Consumer{source: source, caches: caches, store: store, log: log, boundedLog: logging.Bounded(log),
		stopped: make(chan struct{}), wake: make(chan struct{}, 1), settled: make(chan struct{})}
	c.started, c.watermarks = time.Now(), watermarks
	c.reported = append(c.reported, c.watermark(wholeStream))
	for _, rule := range source.Rules {
		if !rule.OfTenant {
			c.reported = append(c.reported, c.watermark(rule.Namespace))
		}
	}
	c.configured.Store(&source.Rules)
	c.source.Rules = nil
	c.settle = sync.OnceFunc(func() { close(c.settled) })
	c.status.Store(&Status{State: Starting})
	c.warnings.Store(new([]RuleWarning))
	var ctx context.Context
	ctx, c.stop = context.WithCancel(context.Background())
	go c.run(ctx)
	return c
}

// Update replaces the tenants' rules without interrupting the stream. It reports false, and changes
// nothing, if anything else in source is different.
func (c *Consumer) Update(source Source) bool {
	current := c.source
	current.Rules = *c.configured.Load()
	if !reflect.DeepEqual(source.withoutTenants(), current.withoutTenants()) {
		return false
	}
	if !reflect.DeepEqual(source.Rules, current.Rules) {
		c.configured.Store(&source.Rules)
		signal(c.wake)
	}
	return true
}

// Close releases the slot and waits for the Consumer to stop.
func (c *Consumer) Close() {
	c.stop()
	<-c.stopped
}

// Settled is closed once some instance applies the rules and the lag is known, or an attempt to do so has failed.
func (c *Consumer) Settled() <-chan struct{} { return c.settled }

// Status returns the result of the latest poll.
func (c *Consumer) Status() Status {
	s := *c.status.Load()
	s.Lag, s.LagUnknown = c.lag()
	s.Keys, s.Tags, s.Prefixes, s.Sweeps = c.keys.Load(), c.tags.Load(), c.prefixes.Load(), c.sweeps.Load()
	return s
}

func (c *Consumer) report(s Status) {
	previous := c.status.Swap(&s)
	if s.Err != nil && (previous.Err == nil || previous.Err.Error() != s.Err.Error()) {
		c.boundedLog.Warn("database changes may not be invalidating the cache", "state", s.State, "error", s.Err)
	}
	if _, unknown := c.lag(); s.State == Failed || s.State == Streaming && s.Err != nil || s.Up() && !unknown {
		c.settle()
	}
}

func (c *Consumer) run(ctx context.Context) {
	defer close(c.stopped)
	for {
		err := c.watch(ctx)
		if ctx.Err() != nil {
			return
		}
		c.report(Status{State: Failed, Err: err, LagBytes: c.status.Load().LagBytes})
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollInterval):
		}
	}
}

// watch polls the database on one connection, until that fails.
func (c *Consumer) watch(ctx context.Context) error {
	db, err := c.source.database()
	if err != nil {
		return err
	}
	conn, err := db.connect(ctx)
	if err != nil {
		return err
	}
	defer disconnect(conn)
	var following sync.WaitGroup
	defer following.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	following.Go(func() { followPrimary(ctx, db) })
	w := &watcher{Consumer: c, db: db, conn: conn}
	w.identifyLoaders = sync.OnceFunc(func() {
		attempted := make(chan struct{}, 1)
		following.Go(func() { c.followRole(ctx, attempted) })
		select {
		case <-attempted:
		case <-time.After(maxPrivilegeWait):
		}
	})
	defer w.endSession()
	for {
		if err := w.poll(ctx); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-c.wake:
		case <-time.After(pollInterval):
		}
	}
}

// followPrimary notices a promotion while the replaced primary still answers.
func followPrimary(ctx context.Context, db database) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(2 * catalogInterval):
			_ = db.Refresh(ctx) // the open connections may work although a new one does not
		}
	}
}

// watcher starts and ends sessions as the slot and the catalog require.
type watcher struct {
	*Consumer
	db   database
	conn *pgx.Conn

	identifyLoaders func() // starts followRole, and briefly waits for its first result

	// These are from the last check of the catalog.
	checked time.Time
	written *[]Rule
	role    *role
	rules   *ruleSet
	worst   Problem // the most severe one

	missing map[[2]string]time.Time // since when another instance has not applied a namespace's fingerprint
	flushed pglogrepl.LSN           // the end of the WAL at the last poll

	session *session // nil unless one is running
	cancel  context.CancelFunc
	ended   chan error
	failure error // of the last session, until the stream runs again
}

func (w *watcher) poll(ctx context.Context) error {
	if w.db.Superseded(w.conn) {
		return errors.New("another server has become the primary")
	}
	if time.Since(w.checked) >= catalogInterval || w.configured.Load() != w.written || w.loaders.Load() != w.role {
		if err := w.checkCatalog(ctx); err != nil {
			return err
		}
	}
	if !w.rules.catalog.server.usable() {
		return w.worst // the slot cannot be read
	}
	sent := time.Now()
	current, err := readSlot(ctx, w.conn, w.source.Slot)
	if err != nil {
		return err
	}
	var last checkpoint
	var unread error
	if w.session == nil {
		last, unread = loadCheckpoint(ctx, w.store)
	}
	w.clock.record(walSample{sent, current.inserted}) // an asynchronous commit is visible before it is flushed
	w.advanceWatermarks(last)
	if err := w.flushIdleWAL(ctx, current); err != nil {
		return err
	}
	var status Status
	if current.confirmed != 0 {
		status.LagBytes = uint64(max(current.walEnd, current.confirmed) - current.confirmed)
	}
	if status.State, status.Err = w.advance(ctx, current, last, unread); status.Err == nil && w.worst.Severity > Warning {
		status.Err = w.worst
	}
	if ctx.Err() == nil {
		w.report(status)
	}
	return nil
}

// checkCatalog gives the session the rules that the catalog and the privileges allow. It ends the
// session only for a change that concerns the whole database.
func (w *watcher) checkCatalog(ctx context.Context) error {
	previous, source := w.rules, w.source
	w.written = w.configured.Load()
	source.Rules = *w.written
	if slices.ContainsFunc(source.Rules, Rule.ofTenant) {
		w.identifyLoaders()
	}
	w.role = w.loaders.Load()
	granted, err := readPrivileges(ctx, w.conn, w.role, source.Rules)
	if sqlState(err) != "" { // the connection still works, and so do the operator's rules
		w.boundedLog.Warn(privilegeCheckFailed, "error", err)
	} else if err != nil {
		return err
	}
	permitted, _ := granted.admit(source, nil)
	latest, err := readCatalog(ctx, w.conn, permitted)
	w.checked = time.Now()
	if sqlState(err) == lockNotAvailable && previous != nil {
		latest = previous.catalog // a migration has locked a table, which must neither stop the stream nor delay a revocation
	} else if err != nil {
		return err
	}
	w.rules, w.worst = newRuleSet(source, granted, latest), Problem{}
	for _, p := range latest.problems(w.rules.Source) {
		if p.Severity > w.worst.Severity {
			w.worst = p
		} else if p.Severity == Warning && previous == nil && (p.Rule == nil || !p.Rule.OfTenant) {
			w.boundedLog.Warn("the database's replication setup needs attention", "problem", p)
		}
	}
	switch {
	case w.session == nil:
	case w.worst.Severity == Fatal, latest.server.Started != previous.catalog.server.Started, latest.publication.OID != previous.catalog.publication.OID:
		w.endSession()
	case !maps.Equal(w.rules.fingerprints, previous.fingerprints), !maps.Equal(w.rules.namespaces, previous.namespaces):
		replace(w.session.offered, w.rules)
	}
	w.publishWarnings(w.rules)
	return nil
}

// reached returns what this instance has applied, or nil unless it consumes the slot.
func (w *watcher) reached() *checkpoint {
	if w.session == nil {
		return nil
	}
	return w.session.reached.Load()
}

// established reports whether the session has applied the rules of the operator's namespaces.
func (w *watcher) established() bool {
	reached := w.reached()
	return reached != nil && !slices.ContainsFunc(w.rules.Rules, func(rule Rule) bool {
		return !rule.OfTenant && reached.Rules[rule.Namespace] != w.rules.fingerprints[rule.Namespace]
	})
}

// advance starts a session if the slot is free, and returns the resulting state. Without a
// session, last is the checkpoint, and unread is why it could not be read.
func (w *watcher) advance(ctx context.Context, current slot, last checkpoint, unread error) (State, error) {
	select {
	case err := <-w.ended:
		w.cancel()
		w.session, w.ended = nil, nil
		if code := sqlState(err); code == objectInUse || code == duplicateObject { // another instance was faster
			return Starting, nil
		}
		w.failure = err
		return Failed, err
	default:
	}
	switch {
	case w.worst.Severity == Fatal:
		return Failed, w.worst
	case current.foreign:
		return Failed, foreignSlot(w.source.Slot)
	case w.established():
		w.failure = nil
		return Streaming, nil
	case w.session != nil:
		return Starting, w.failure
	}
	if !current.active {
		if unread != nil { // an instance without Redis must leave the slot to others
			return Failed, unread
		}
		w.startSession(ctx, current)
		return Starting, w.failure
	}
	w.failure = nil
	if missing := w.missingRules(last); unread == nil && len(missing) > 0 {
		return Standby, fmt.Errorf("the slot's consumer does not apply the invalidate-on rules of %s; "+
			"it is still starting, or has another configuration or another Redis", strings.Join(missing, ", "))
	}
	return Standby, unread
}

// missingRules returns the namespaces whose rules the slot's consumer does not apply. It omits a
// tenant's while that waits for a sweep. It also omits it at first, because instances notice a changed
// rule or privilege at different times.
func (w *watcher) missingRules(last checkpoint) (namespaces []string) {
	missing := map[[2]string]time.Time{}
	for _, namespace := range w.rules.fingerprints.uncovered(last.Rules) {
		ofTenant := w.rules.namespaces[namespace]
		if ofTenant && last.Rules[namespace] == sweepPending {
			continue
		}
		key := [2]string{namespace, w.rules.fingerprints[namespace]}
		missing[key] = cmp.Or(w.missing[key], time.Now())
		if !ofTenant || time.Since(missing[key]) > 2*catalogInterval {
			namespaces = append(namespaces, namespace)
		}
	}
	w.missing = missing
	return namespaces
}

func (w *watcher) startSession(ctx context.Context, current slot) {
	s, ended := newSession(w.Consumer, w.db, w.rules), make(chan error, 1)
	ctx, w.cancel = context.WithCancel(ctx)
	w.session, w.ended = s, ended
	go func() {
		ended <- s.run(ctx, current)
		signal(w.wake)
	}()
}

func (w *watcher) endSession() {
	if w.session != nil {
		w.cancel()
		<-w.ended
		w.session, w.ended = nil, nil
	}
}
