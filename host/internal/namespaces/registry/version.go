package registry

import (
	"context"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/diagnosis/originstats"
	"github.com/cocache/cocache/host/internal/diagnosis/verify"
	"github.com/cocache/cocache/host/internal/instance/memory"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/namespaces/httpcache"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/host/internal/tenants/quota"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
	"github.com/cocache/cocache/runtime/invalidation"
	"github.com/cocache/cocache/runtime/join"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/store"
)

// Version is a namespace under one definition. It is immutable once it is published.
type Version struct {
	// Space is the cache or store, or nil for a join. All versions of an entry share its L2, its
	// subscription and its queued invalidations.
	Space cache.Space

	entry      *entry
	generation int // of the first view that has it
	definition definition
	config     config.Namespace // definition.effective()
	source     *loading.Source  // nil without code; shared with a predecessor that runs the same
	batches    bool             // Space knows that source takes batches
	handles    bool             // Space is behind the HTTP cache, because source is a fetch handler
	resolved   atomic.Bool      // see resolveRead
	inputs     directory.Map    // by local name; see addInput
	storage    *quota.Quota     // nil without storage.max-bytes
	routeRules rules            // see rulesOf
	shares     memory.Shares
	api        directory.Namespace

	requests *wait.DrainGroup
	// idle is closed when the requests of this version and of all earlier ones have ended, and the
	// loaders that their successors replaced are closed.
	idle            chan struct{}
	predecessorIdle <-chan struct{} // nil in the first version
}

// Release ends the use of an acquired version.
func (v *Version) Release() {
	v.entry.meter.Touch()
	if !v.entry.released.Load() { // concurrent hits must not contend
		v.entry.released.Store(true)
	}
	v.requests.Leave()
}

// Type implements access.Handle.
func (v *Version) Type() policy.Type { return v.api.Type() }

// Shares implements access.Handle.
func (v *Version) Shares() *memory.Shares { return &v.shares }

// Config returns the namespace's settings, with the deployed code if there is any.
func (v *Version) Config() config.Namespace { return v.config }

// Namespace returns what the listeners serve. The caller must not change it.
func (v *Version) Namespace() *directory.Namespace { return &v.api }

// Counters returns the namespace's latencies and its last failure.
func (v *Version) Counters() *figures.Recorder { return &v.entry.counters }

// KeyStats returns what is known of a cache's keys and misses, or nil.
func (v *Version) KeyStats() *keystats.Summary { return v.entry.keyStats.Summary() }

// StartError returns why the last attempt to start the loader has failed, or "".
func (v *Version) StartError() string {
	_, err := v.source.StartState()
	_, recovered := v.entry.counters.LastFailure() // a process plug-in keeps trying
	if err == nil && v.source != nil && !recovered {
		err = v.source.Late
	}
	if err == nil {
		return ""
	}
	return loader.Clean(err.Error())
}

// Origins returns the namespace's recent requests to origins.
func (v *Version) Origins() *originstats.Meter { return &v.entry.origins }

// Verifiable reports whether the namespace is a cache with a loader.
func (v *Version) Verifiable() bool {
	_, ok := v.Space.(verify.Cache)
	return ok && v.config.Loader != nil
}

// Verify compares a sample of a Verifiable namespace with its source. Only one call per namespace
// runs at a time, so that repeated requests cannot multiply the rate.
func (v *Version) Verify(ctx context.Context, o verify.Options) (verify.Report, error) {
	if !v.entry.verifying.CompareAndSwap(false, true) {
		return verify.Report{}, verify.ErrRunning
	}
	defer v.entry.verifying.Store(false)
	source := v.Space.(verify.Cache)
	if proxy := httpcache.Of(&v.api); v.handles {
		source = httpcache.Verified{Proxy: proxy}
	} else if proxy != nil { // which hides markers and variants
		source = proxy
	}
	o.StoredKey = v.api.StoredKey
	report, err := verify.Run(ctx, source, v.entry.l1, o)
	if err == nil && o.Repair {
		ctx = invalidation.WithSender(ctx, invalidation.SenderName("verify --repair by "+invalidation.SenderOf(ctx)))
		report.Repair(ctx, v.api.Invalidator, v.Space.Policy().Limits.MaxBatchKeys)
	}
	return report, err
}

// KeyedSpace returns the Space for keys that users or invalidate-on rules have spelled.
func (v *Version) KeyedSpace() cache.Space {
	if proxy := httpcache.Of(&v.api); proxy != nil {
		return proxy.URLs()
	}
	if script, ok := v.api.Invalidator.(httpcache.AnySpelling); ok {
		return script
	}
	return v.Space
}

// buildSpace sets Space and the operations of the namespace's type. With a predecessor, it does no
// I/O, and the new policy applies to the shared L2 at once. Without one, it subscribes to
// invalidations, or leaves that to the first read if lazy is set.
func (v *Version) buildSpace(ctx context.Context, predecessor *Version, lazy bool) error {
	e, r := v.entry, v.entry.registry
	deferred := v.source.Deferred() // in this order, because the loader may be opening
	v.batches = v.source.TakesBatches()
	origin, source := v.source.HTTP(), v.source.Loader()
	if origin == nil && (predecessor == nil || predecessor.source != v.source) {
		e.origins.LoaderStarts()
	}
	v.handles = v.source.IsHandler()
	if v.handles {
		origin = v.handlerOrigin()
		source = origin
	}
	o := cache.Options{Name: e.name, Policy: v.config.Policy, Node: e.node, Feed: r.opts.Feed, Group: &r.group, Lazy: lazy,
		Loader: r.opts.Tracer.Loader(e.name, e.origins.Loader(source)), LagLimits: r.lagLimits(v.config),
		Logger: r.opts.Log, Observer: v.observer(), QueueBudget: &r.spool.budget}
	o.LocalShare = l2.Share{Budget: r.opts.Resources.Local, Tenant: v.config.TenantName()}
	o.AdoptsValues = true // an engine's instance is free for the next call when it returns, so it cannot keep its result
	r.opts.Region.Configure(&o, v.config)
	o.StoredGeneration = e.storedGeneration()
	if v.config.Loader != nil {
		o.Generation = v.config.Loader.Generation
		o.LoaderIsCurrent = v.loaderIsCurrent
	}
	if predecessor != nil {
		o.Instead = predecessor.Space
	}
	if v.storage != nil {
		o.Reserve, o.MaxLeaseBytes = v.storage.Reserve, v.storage.MaxLeaseBytes()
		o.HasRoom = v.storage.HasRoom
	} else if gate := r.opts.Gate; gate != nil && !e.kind.Sole() {
		o.Reserve, o.TryReserve = gate.Reserve, gate.TryReserve
		o.HasRoom = gate.HasRoom
	}
	if r.View().Config.Redis.EvictionPolicy == config.Refuse {
		o.CheckRetention = r.opts.Redis.RetentionCheck(config.EvictionOverride)
	}
	if origin != nil {
		httpcache.Configure(&o, origin)
	}
	if origin != nil && !v.handles {
		v.routeRules = rulesOf(origin.Config().Routes)
	}
	space, offer, err := r.newSpace(ctx, e.l1, v.storage, o)
	if err != nil {
		return err
	}
	if !e.kind.Sole() {
		e.leases = cache.NewRemote(space, e.l1, e.leases)
	}
	v.Space = space
	v.api.Offer, v.api.Leases, v.api.Figures = offer, e.leases, e.figures
	v.api.Keyspace, v.api.RedisCompat = cache.NewKeyspace(space, e.l1), v.config.RedisCompat
	v.api.Maintenance = &directory.Maintenance{Space: space, L1: e.l1, Redis: r.opts.Redis, Tenant: v.config.TenantName(),
		RateLimit: v.config.RateLimit.PerSecond, HideValues: origin != nil && !v.handles}
	if v.Verifiable() {
		v.api.Maintenance.Verify = v.Verify
	}
	if origin != nil {
		httpcache.Attach(&v.api, space.Underlying(), origin, o, &e.passes)
		proxy := httpcache.Of(&v.api)
		v.api.Maintenance.ExplainedKey = proxy.URLs().ExplainedKey
		proxy.ExpectsHTTPS = likelyScheme(&r.View().Config.Listen.Proxy) == "https"
	} else if v.config.MayHaveHandler() {
		script := httpcache.AnySpelling{Cache: space.Underlying(), Bill: e.passes.Bill, KeysArePaths: v.config.Loader.KeysArePaths}
		v.api.Invalidator, v.api.Prefixes = script, script
	}
	v.api.Maintenance.Space = v.KeyedSpace()
	if deferred {
		v.offerOpening()
	}
	if v.storage != nil && !e.kind.Sole() {
		v.storage.Evict, v.storage.Gate = v.evictAtQuota, r.opts.Gate
		v.storage.HasTags = v.config.Policy.Tags
	}
	return nil
}

// handlerOrigin returns the loader that makes the version's fetch handler an origin of the HTTP cache.
func (v *Version) handlerOrigin() *httploader.Loader {
	p := v.config.Policy.WithDefaults()
	c := httploader.Config{StaleWhileRevalidate: p.StaleWhileRevalidate, StaleIfError: p.StaleIfError, MaxValueBytes: p.Limits.MaxValueBytes}
	c.Warn, c.KeysArePaths = v.source.LogWarning, v.config.Loader.KeysArePaths
	scheme := likelyScheme(&v.entry.registry.View().Config.Listen.Proxy)
	c.SchemeIsUnknown = scheme == "http"
	if host := v.config.Loader.RouteHost; host != "" {
		c.KeyOrigin = scheme + "://" + host
	}
	return httploader.NewHandler(v.source.Loader(), c)
}

// likelyScheme returns http if the listener can learn of no other scheme, and otherwise https.
func likelyScheme(l *config.ProxyListener) string {
	if l.TLS.CertFile == "" && len(l.TrustedProxies) == 0 && !l.TrustUnixSocket {
		return "http"
	}
	return "https"
}

// lagLimits returns the max-lag of each database that a namespace depends on.
func (r *Registry) lagLimits(ns config.Namespace) (limits []cache.LagLimit) {
	for _, l := range ns.LagLimits.Limits {
		d := l.Database
		limits = append(limits, cache.LagLimit{Source: "database " + d.Name, Watermark: r.opts.Watermarks.Of(d.Name, l.Namespace),
			Max: d.Replication.MaxLag, Fail: d.Replication.FailOnMaxLag})
	}
	return limits
}

// newSpace opens a cache or a store of the type in o. storage may be nil.
func (r *Registry) newSpace(ctx context.Context, in *l1.Namespace, storage *quota.Quota, o cache.Options) (cache.Space, directory.Offer, error) {
	var versioned l1.Commands = in
	if storage != nil && o.Policy.Type.Versioned() {
		versioned = storage.Versioned(in, o.Policy)
	}
	switch o.Policy.Type {
	case policy.VersionedCache:
		c, err := cache.NewVersioned(ctx, versioned, o)
		return c, directory.OfVersionedCache(c), err
	case policy.Store:
		s, err := store.New(ctx, in, o)
		return s, directory.OfStore(s), err
	case policy.VersionedStore:
		s, err := store.NewVersioned(ctx, versioned, o)
		return s, directory.OfVersionedStore(s), err
	case policy.SetStore:
		sets := l1.Sets{Namespace: in}
		if r.View().Config.Redis.Embedded() {
			sets.Whole = math.MaxInt32 // a reload may allow larger sets
		}
		s, err := store.NewSets(ctx, sets, o)
		return s, directory.OfSets(s), err
	default:
		o.L1 = in
		c, err := cache.New(ctx, o)
		return c, directory.OfCache(c), err
	}
}

// buildJoin sets the operations of a join.
func (v *Version) buildJoin() error {
	e, sides := v.entry, v.config.Join
	rightKey, err := join.Pointer(sides.Pointer)
	if err != nil {
		return fmt.Errorf("open namespace %s: %w", e.name, err)
	}
	if v.source != nil {
		rightKey = join.Loaded(v.source.Loader())
	}
	v.api.Offer = directory.OfJoin(join.New(join.Options{Left: v.inputs[sides.Left].Reader, Right: v.inputs[sides.Right].Reader,
		MaxBatchBytes: v.config.Policy.Limits.MaxBatchBytes,
		On: func(ctx context.Context, left string) (string, bool, error) {
			began := time.Now()
			key, ok, err := rightKey(ctx, left)
			v.observer().Load(time.Since(began))
			if err != nil {
				v.observer().LoadFailed(ctx, "", err)
			}
			return key, ok, err
		}}))
	return nil
}
