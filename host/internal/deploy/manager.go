// Package deploy distributes tenants' loaders to all instances through Redis.
//
// Each deployable namespace has immutable artifacts, named by their SHA-256, and one authenticated
// record with its history, which changes by compare-and-set. Every instance follows the record,
// keeps a copy on disk, reports what it runs, and writes its copy back if Redis has an older one
// or none. Compiling and running the code is up to a Runtime.
//
// One queue does that work for open and closed namespaces (sync.go). Its jobs come from announced
// changes (changes.go), from each follower's timer (rest.go), and from passes over all of the
// tenants' namespaces (passes.go).
//
// This folder may import host/internal/diagnosis, and the folders before that in docs/internals/architecture.md.
package deploy

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy/trial"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/loadmem"
	"golang.org/x/sync/semaphore"
)

const (
	// pollInterval is how often an instance looks for changes. It bounds the delay of a rollout.
	pollInterval = 200 * time.Millisecond
	// withdrawTimeout bounds the removal of the reports at shutdown.
	withdrawTimeout = time.Second
)

// Release is what a namespace runs. The zero Release is the configured loader before any deployment.
type Release struct {
	Deployment
	Generation uint64
	Code       []byte      // nil if SHA256 is empty, or if Stored or Err is set
	Stored     *StoredCode // takes the place of Code in what a tenant's namespace runs
	// Err is why the deployed code is unavailable. The namespace must then fail its loads
	// instead of running the configured loader.
	Err error
}

// Runtime runs the code of one namespace. It decides how many of a tenant's namespaces compile at once.
type Runtime interface {
	// Check opens r without serving it and performs the loads of c. The report is valid with an error too.
	Check(ctx context.Context, r Release, c trial.Check) (trial.Report, error)
	// Activate makes r the namespace's loader. After an error the previous one stays.
	Activate(ctx context.Context, r Release) error
	// Running returns the namespace's current release.
	Running() Release
	// StartError returns why the loader of that release cannot be opened with the namespace's settings.
	StartError() error
}

// Manager is what an instance's followers share: it syncs them when their records change, and
// routes API requests to them. It is safe for concurrent use.
type Manager struct {
	redis    records.Redis
	roster   *roster.Roster
	log      *slog.Logger
	id, host string

	mu        sync.Mutex
	followers map[string]*Follower // guarded by mu; those that are started and not stopped

	queue     *queue
	restoring *semaphore.Weighted // see maxRestoringBytes

	definitions     atomic.Pointer[Definitions] // nil until ServeTenants
	tenantFollowers atomic.Int64                // how many of followers belong to tenants
	tenantStarts    atomic.Int64                // how many such followers were ever started
	mayRest         atomic.Bool
	watch           watch // for all followers

	stopRotation atomic.Pointer[context.CancelFunc]
	resigned     atomic.Pointer[config.Deploy] // whose keys have signed the tenants' deployments

	region     atomic.Pointer[config.Region]
	watcher    atomic.Pointer[func(namespace string)] // see Watch
	copyNotice notice.Notice

	awaitCopies atomic.Pointer[func(context.Context, string, Deployment)] // see BeforeAcknowledging
	sweep       atomic.Pointer[Sweeper]                                   // see SweepWith

	held      sync.Map // the reason by namespace; see Hold
	maxSeries atomic.Int64
	pauses    pauseDetector
	counters  counters

	ctx             context.Context
	cancel          context.CancelFunc
	withdrawing     context.Context // ends withdrawTimeout after ctx
	stopWithdrawing context.CancelFunc
	polling         sync.Once
	pollDue         chan struct{}
	restoreDue      chan struct{} // Redis may have lost records
	tasks           sync.WaitGroup

	invalidations *tenantlog.Invalidations // may be nil
	memory        *loadmem.Budget          // may be nil
}

// NewManager returns a manager that sends no commands until a follower is used.
func NewManager(redis records.Redis, instances *roster.Roster, invalidations *tenantlog.Invalidations, memory *loadmem.Budget, log *slog.Logger) *Manager {
	self := instances.Self()
	m := &Manager{redis: redis, queue: newQueue(), roster: instances, log: log, id: self.ID, host: self.Host,
		followers: map[string]*Follower{}, counters: newCounters(), invalidations: invalidations, memory: memory,
		pollDue: make(chan struct{}, 1), restoreDue: make(chan struct{}, 1), restoring: semaphore.NewWeighted(maxRestoringBytes)}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.withdrawing, m.stopWithdrawing = context.WithCancel(context.Background())
	m.pauses.start = time.Now()
	m.SetRegion(config.Region{})
	return m
}

func (m *Manager) add(f *Follower) {
	m.mu.Lock()
	if f.tenant != "" {
		m.tenantFollowers.Add(1)
		f.number = m.tenantStarts.Add(1)
	}
	m.followers[f.name] = f
	m.mu.Unlock()
	m.startPolling()
}

func (m *Manager) startPolling() {
	m.polling.Do(func() {
		m.pauses.reset()
		m.start(func() { wait.Every(m.ctx, pollInterval, m.pollDue, m.poller()) })
		m.start(func() { wait.Every(m.ctx, pauseTick, nil, func() { m.detectPause() }) })
	})
}

// start runs a task that Close waits for, unless Close has begun.
func (m *Manager) start(task func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx.Err() == nil {
		m.tasks.Go(task)
	}
}

func (m *Manager) remove(f *Follower) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f.tenant != "" {
		m.tenantFollowers.Add(-1)
	}
	delete(m.followers, f.name)
}

// Close stops all followers and waits until they have withdrawn their reports. A follower that is
// started afterwards does nothing.
func (m *Manager) Close() {
	m.mu.Lock()
	m.cancel()
	m.mu.Unlock()
	defer m.stopWithdrawing()
	defer time.AfterFunc(withdrawTimeout, m.stopWithdrawing).Stop()
	for _, f := range m.allFollowers() {
		m.enqueue(f.name, routine)
	}
	m.tasks.Wait()
	m.queue.close()
}

// poller returns a task that syncs the namespaces that have changed. It syncs all of them if it may
// have missed a change, or if Redis has lost its data.
func (m *Manager) poller() func() {
	var last change
	return func() {
		current, err := lastChange(m.ctx, m.redis)
		m.detectPause() // first, because a pause can be the cause of err
		wasOffline := m.pauses.offline.Swap(err != nil)
		if err != nil {
			return
		}
		changed, complete := changedBetween(m.ctx, m.redis, last, current)
		if !complete {
			wait.Notify(m.restoreDue)
			m.notifyWatcher("")
			m.announced(current.namespace)
		}
		if wasOffline || !complete {
			m.syncAll()
		}
		for _, namespace := range changed {
			m.announced(namespace)
			if f, err := m.follower(namespace); err == nil {
				f.watch.begin(m.pauses.now())
				f.wake(urgent)
			}
		}
		last = current
	}
}

// syncAll also ends every rest, because an announcement may have been missed.
func (m *Manager) syncAll() {
	m.watch.begin(m.pauses.now())
	for _, f := range m.allFollowers() {
		f.wake(routine)
	}
}

func (m *Manager) allFollowers() []*Follower {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.followers))
}

func (m *Manager) follower(namespace string) (*Follower, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f := m.followers[namespace]; f != nil {
		return f, nil
	}
	return nil, ErrNotDeployable
}
