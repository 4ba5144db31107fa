package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"
	"weak"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/diagnosis/originstats"
	"github.com/cocache/cocache/host/internal/namespaces/httpcache"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/quota"
	"github.com/cocache/cocache/host/internal/tenants/usage"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/host/telemetry/metrics"
	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
	"github.com/cocache/cocache/runtime/diagnosis/outbound"
	wire "github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// entry is a namespace from the change that adds it until it is closed. A name that is removed
// and added again gets a new entry.
type entry struct {
	registry           *Registry
	serial             uint64 // unique in this process
	name               string // the storage name
	id                 nsname.Name
	kind               policy.Type // empty for a join
	codec              policy.Codec
	node               wire.NodeID   // identifies its writes to other instances
	l1                 *l1.Namespace // nil for a join
	counters           figures.Recorder
	keyStats           *keystats.Namespace // nil unless it is a cache
	causes             cause.Counter
	queued             atomic.Int64  // the time.Duration that loads have waited for slots
	values, valueBytes atomic.Uint64 // that were loaded
	origins            originstats.Meter
	responses          responses
	passes             httpcache.Passes
	inflight           *auth.Inflight
	log                *slog.Logger
	closed             chan struct{}
	snapshot           queueSnapshot

	// The entry is part of the generations from addedIn up to, but without, removedIn.
	addedIn   int
	removedIn atomic.Int64 // written under changeLock; 0 until it is removed

	// All written under changeLock.
	current  atomic.Pointer[Version]
	staged   atomic.Pointer[Version]         // the successor of current, while its change is published
	follower atomic.Pointer[deploy.Follower] // nil unless the namespace is deployable

	// Guarded by changeLock. Versions share these, so that a change does not reset them.
	rateLimit config.RateLimit
	rate      *auth.Quota   // nil without rate-limit
	storage   *quota.Quota  // nil without storage.max-bytes
	leases    *cache.Remote // nil unless it is a cache

	// Set before the entry is visible.
	account *metrics.Account
	meter   *usage.Meter // nil unless it is a tenant's

	openedAt    time.Time
	usedAfter   atomic.Int64 // the time.Duration from openedAt to the last use
	released    atomic.Bool  // a version was released since the last call of Quiet
	activeAfter atomic.Int64 // the time.Duration from openedAt to the last such call that found it so
	evicted     atomic.Bool  // the evictor has asked the tenant's goroutine to close it

	startNotice      notice.Notice
	failureNotice    notice.Notice
	unloggedFailures atomic.Uint64
	verifying        atomic.Bool
}

// entrySerials numbers the entries of all registries, because each tenant has its own.
var entrySerials atomic.Uint64

func (r *Registry) newEntry(ns config.Namespace, generation int) *entry {
	e := &entry{registry: r, serial: entrySerials.Add(1), name: ns.Name, id: nsname.Parse(ns.Name), openedAt: time.Now(), kind: ns.Policy.Type, codec: ns.Policy.Codec, addedIn: generation,
		log: r.opts.Log.With("namespace", ns.Name), closed: make(chan struct{})}
	e.passes.Origins = originstats.Passes{Meter: &e.origins}
	e.passes.Bill = func(writes int) { e.meter.AddWrites(writes) }
	e.inflight = r.opts.Accounts.Of(e.id.Tenant).Inflight(func() {
		e.counters.InflightLimited()
		e.causes.Add(cause.Refused.With("limits.max-inflight-bytes"))
	})
	if ns.Join == nil {
		e.node = wire.NewNodeID()
		if !e.kind.Sole() {
			e.keyStats = r.opts.KeyStats.Open(ns.Name)
			e.passes.KeyStats = e.keyStats
		}
		if r.onDemand {
			e.l1 = r.opts.Redis.TransientNamespace(ns.Name, e.node)
		} else {
			e.l1 = r.opts.Redis.Namespace(ns.Name, e.node)
		}
	}
	return e
}

// active returns the version that requests get, or the last one of a removed entry.
func (e *entry) active() *Version {
	if v := e.staged.Load(); v != nil && v.generation <= e.registry.View().Generation {
		return v
	}
	return e.current.Load()
}

// latest is like active, but includes a version that is about to be published.
func (e *entry) latest() *Version {
	if v := e.staged.Load(); v != nil {
		return v
	}
	return e.current.Load()
}

func (e *entry) isRemoved() bool {
	generation := int(e.removedIn.Load())
	return generation != 0 && generation <= e.registry.View().Generation
}

// acquire returns the active version, which the caller must release. It fails if the entry is removed.
func (e *entry) acquire() (*Version, bool) { return e.acquireFrom(e.active()) }

// acquireFrom starts with v, which may have been retired since it was read. A version refuses
// requests only after its successor or its removal is visible, so the loop does not spin.
func (e *entry) acquireFrom(v *Version) (*Version, bool) {
	for ; !e.isRemoved(); v = e.active() {
		if v.requests.Enter() {
			return v, true
		}
	}
	return nil, false
}

// catchUp waits for the deployments that a paused process may have missed.
func (e *entry) catchUp(ctx context.Context) {
	if f := e.follower.Load(); f != nil {
		f.CatchUp(ctx)
	}
}

// setQuotas applies the limits of ns. What has been used stays counted.
func (e *entry) setQuotas(ns config.Namespace) {
	if limit := ns.RateLimit; limit != e.rateLimit {
		counters := weak.Make(&e.counters) // the account must not keep a closed namespace in memory
		e.rateLimit = limit
		e.rate = e.registry.opts.Accounts.Of(e.id.Tenant).RateLimit(e.id.Local, limit.PerSecond, limit.Burst, func() {
			if c := counters.Value(); c != nil {
				c.Limited()
			}
		})
	}
	if ns.Storage.MaxBytes == 0 {
		e.storage = nil
		return
	}
	e.storage = quota.New(e.registry.opts.Redis, e.name, ns.Storage.MaxBytes, e.storage)
}

// figures returns the namespace's statistics. Its loaders have accounts of their own.
func (e *entry) figures() figures.Figures {
	v, own := e.active(), e.counters.Figures()
	own.Responses, own.LimitedResponses = e.responses.snapshot()
	own.ClientErrors = e.responses.clientErrors()
	if v.Space == nil {
		return own
	}
	ofCache := figures.Of(v.Space.Stats())
	if v.api.Leases != nil {
		ofCache.RemoteLeases = v.api.Leases.Stats()
	}
	ofCache.Passes = e.passes.Snapshot()
	ofCache.Misses = e.keyStats.Misses()
	all := own.Plus(ofCache)
	all.Storage = v.storage.Figures()
	if all.Storage != nil {
		all.Storage.EvictedBytes = all.EvictedBytes
	}
	return all
}

// loadFailed records a failed load, and logs it at a limited rate.
func (e *entry) loadFailed(err error) {
	if failure, ok := errors.AsType[*loader.Error](err); ok && failure.Kind == loader.BadKey {
		return // the client's mistake, and the message may quote the key
	}
	if note := outbound.Note(err); note != "" {
		err = fmt.Errorf("%w%s", err, note)
	}
	e.counters.Failed(err)
	if !e.failureNotice.Due() {
		e.unloggedFailures.Add(1)
		return
	}
	e.log.Warn("load failed", "error", loader.Clean(err.Error()), "leftOut", e.unloggedFailures.Swap(0))
}

// backlog returns the queued invalidations, which all versions share. A join has none.
func (e *entry) backlog() (cache.Backlog, bool) {
	space := e.active().Space
	if space == nil {
		return cache.Backlog{}, false
	}
	return space.Backlog(), true
}

func (e *entry) backlogError() error {
	if backlog, ok := e.backlog(); ok {
		return backlog.Err()
	}
	return nil
}
