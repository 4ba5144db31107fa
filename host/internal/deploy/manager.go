// Package deploy distributes tenants' loaders to all instances through Redis.
//
// Each deployable namespace has immutable artifacts, named by their SHA-256, and one authenticated
// record with its history, which changes by compare-and-set. Every instance follows the record,
// keeps a copy on disk, reports what it runs, and writes its copy back if Redis has an older one
// or none. Compiling and running the code is up to a Runtime.
package deploy

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/l1"
)

// pollInterval is how often an instance looks for changes. It bounds the delay of a rollout.
const pollInterval = 200 * time.Millisecond

// Release is what a namespace runs. The zero Release is the configured loader before any deployment.
type Release struct {
	Deployment
	Generation uint64
	Code       []byte // nil if SHA256 is empty, or if Err is set
	// Err is why the deployed code is unavailable. The namespace must then fail its loads
	// instead of running the configured loader.
	Err error
}

// Runtime runs the code of namespaces.
type Runtime interface {
	// Check opens r without serving it and loads the given keys.
	Check(ctx context.Context, namespace string, r Release, keys []string) error
	// Activate makes r the namespace's loader. After an error the previous one stays.
	Activate(ctx context.Context, namespace string, r Release) error
	// Running returns the namespace's current release.
	Running(namespace string) Release
}

// Manager follows the deployments of an instance's namespaces. It is safe for concurrent use.
type Manager struct {
	redis    Redis
	runtime  Runtime
	log      *slog.Logger
	id, host string

	config    atomic.Pointer[config.Config]
	followers atomic.Pointer[map[string]*follower] // replaced, never modified
	pauses    pauseDetector
	counters  counters

	ctx     context.Context
	cancel  context.CancelFunc
	polling sync.Once
	tasks   sync.WaitGroup
}

// NewManager returns a manager that follows nothing until Configure is called.
func NewManager(redis Redis, runtime Runtime, log *slog.Logger) *Manager {
	host, _ := os.Hostname() // only a label
	m := &Manager{redis: throttle(redis), runtime: runtime, log: log, id: strings.ToLower(rand.Text()[:10]), host: host, counters: newCounters()}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.followers.Store(&map[string]*follower{})
	m.pauses.start = time.Now()
	return m
}

// InstanceName returns "host/ID", by which the list of deployments identifies this instance.
func (m *Manager) InstanceName() string { return m.host + "/" + m.id }

// Resolve returns the release that a namespace must start with under cfg, from Redis or the disk.
func (m *Manager) Resolve(ctx context.Context, cfg *config.Config, ns config.Namespace) Release {
	f := m.newFollower(cfg, ns)
	_, err := f.read(ctx)
	m.pauses.offline.Store(errors.As(err, new(*l1.Error)))
	r := f.known()
	if err != nil && len(r.History) == 0 {
		return Release{Err: unknownVersion(err)}
	}
	return f.release(ctx, r)
}

// Configure follows the deployable namespaces of cfg, which the Runtime must already serve.
// Calls of Configure and Close must not overlap.
func (m *Manager) Configure(cfg *config.Config) {
	m.config.Store(cfg)
	old, next := *m.followers.Load(), map[string]*follower{}
	for _, ns := range cfg.Namespaces {
		if !ns.Deployable() {
			continue
		}
		f := old[ns.Name]
		if f == nil {
			f = m.newFollower(cfg, ns)
			f.start()
			m.pauses.resume() // a rollout may have completed while the loaders were being opened
		}
		f.configure(cfg, ns)
		f.hasConfigured.Store(ns.Loader.Engine != "")
		next[ns.Name] = f
	}
	m.followers.Store(&next)
	m.syncAll()
	for name, f := range old {
		if next[name] == nil {
			f.stop()
		}
	}
	if len(next) > 0 {
		m.polling.Do(func() {
			m.pauses.reset()
			m.tasks.Go(func() { m.every(pollInterval, m.poller()) })
			m.tasks.Go(func() { m.every(pauseTick, func() { m.detectPause() }) })
		})
	}
}

// Close stops following and withdraws this instance's reports.
func (m *Manager) Close() {
	m.cancel()
	m.tasks.Wait()
}

func (m *Manager) every(interval time.Duration, task func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-m.ctx.Done():
			return
		case <-ticker.C:
			task()
		}
	}
}

// poller returns a task that syncs the namespace that has changed. It syncs all of them if it may
// have missed a change, or if Redis has lost its data.
func (m *Manager) poller() func() {
	var last change
	return func() {
		current, err := lastChange(m.ctx, m.redis)
		m.detectPause() // first, because a pause can be the cause of err
		switch wasOffline := m.pauses.offline.Swap(err != nil); {
		case err != nil:
			return
		case wasOffline || current != last && (current.previous != last.id || last.id == ""):
			m.syncAll()
		case current != last:
			if f, err := m.follower(current.namespace); err == nil {
				f.syncDue.notify()
			}
		}
		last = current
	}
}

func (m *Manager) syncAll() {
	for _, f := range *m.followers.Load() {
		f.syncDue.notify()
	}
}

func (m *Manager) follower(namespace string) (*follower, error) {
	if f := (*m.followers.Load())[namespace]; f != nil {
		return f, nil
	}
	return nil, ErrNotDeployable
}

// signal wakes one goroutine. Notifications that arrive while it is busy are combined.
type signal chan struct{}

func (s signal) notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}
