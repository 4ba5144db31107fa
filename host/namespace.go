package host

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/cocache/cocache/host/admin/metrics"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/figures"
	"github.com/cocache/cocache/host/internal/quota"
	"github.com/cocache/cocache/host/loading"
	"github.com/cocache/cocache/host/tenant"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/join"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/store"
)

// namespace is an open one.
type namespace struct {
	cfg     config.Namespace
	in      *l1.Namespace // nil for a join
	node    entry.NodeID  // that it writes as
	space   cache.Space   // nil for a join, which keeps nothing
	failed  *failures
	times   *figures.Recorder
	storage *quota.Quota // nil without storage.max-bytes
	api     directory.Namespace
	counted *metrics.Account // set when it serves
}

// openNamespace opens a namespace that keeps something, or one that takes the place of
// another with what that keeps. A lazy one subscribes to its invalidations when it is first read.
func (h *Host) openNamespace(ctx context.Context, ns config.Namespace, s *loading.Source, instead *namespace, lazy bool) (*namespace, error) {
	n := &namespace{cfg: ns}
	o := cache.Options{Name: ns.Name, Policy: ns.Policy, Logger: h.log, Feed: h.feed, Group: &h.group, Lazy: lazy,
		Loader: h.o.Tracer.Loader(ns.Name, s.Loader()), Caused: h.o.Tracer.Caused, LoadFailed: s.LogFailure, LagLimits: h.lagLimits(ns)}
	if instead != nil {
		n.in, n.node, n.failed, n.times, o.Instead = instead.in, instead.node, instead.failed, instead.times, instead.space
	} else {
		n.node = entry.NewNodeID()
		n.in, n.times = h.redis.Namespace(ns.Name, n.node), &figures.Recorder{}
		n.failed = &failures{log: h.log.With("namespace", ns.Name), times: n.times}
		if s != nil && s.Late != nil {
			n.times.Failed(s.Late)
		}
	}
	if ns.Loader != nil {
		o.Generation = ns.Loader.Generation
	}
	o.Node, o.Failed, o.Observer = n.node, n.failed.tell, n.times
	h.limitStorage(n, instead, &o)
	if err := h.openSpace(ctx, n, o); err != nil {
		return nil, err
	}
	if !ns.Policy.Type.Sole() {
		var previous *cache.Remote
		if instead != nil {
			previous = instead.api.Leases
		}
		n.api.Leases = cache.NewRemote(n.space, n.in, previous)
	}
	n.describe(instead)
	if n.storage != nil {
		n.storage.Sweep = n.api.Keyspace.Sweep
	}
	return n, nil
}

// describe says what the protocols serve; instead is what was there, nil for nothing.
func (n *namespace) describe(instead *namespace) {
	n.api.Name, n.api.Codec, n.api.CacheControl = n.cfg.Name, n.cfg.Policy.Codec, n.cfg.CacheControl
	if n.space != nil {
		n.api.Figures = n.figures
		n.api.Keyspace, n.api.RedisCompat = cache.NewKeyspace(n.space, n.in), n.cfg.RedisCompat
	}
	if instead != nil {
		n.api.Inflight = instead.api.Inflight
	} else {
		n.api.Inflight = tenant.NewInflight(n.times.InflightLimited)
	}
	switch limit := n.cfg.RateLimit; {
	case limit.PerSecond == 0:
	case instead != nil && instead.cfg.RateLimit == limit: // a reload forgives nothing
		n.api.Quota = instead.api.Quota
	default:
		n.api.Quota = tenant.NewQuota(limit.PerSecond, limit.Burst, n.times.Limited)
	}
}

// openSpace opens what the namespace's type is.
func (h *Host) openSpace(ctx context.Context, n *namespace, o cache.Options) (err error) {
	in := n.in
	switch o.Policy.Type {
	case policy.VersionedCache:
		var c *cache.Versioned
		c, err = cache.NewVersioned(ctx, in, o)
		n.space, n.api.Offer = c, directory.OfVersionedCache(c)
	case policy.Store:
		var s *store.Store
		s, err = store.New(ctx, in, o)
		n.space, n.api.Offer = s, directory.OfStore(s)
	case policy.VersionedStore:
		var s *store.Versioned
		s, err = store.NewVersioned(ctx, in, o)
		n.space, n.api.Offer = s, directory.OfVersionedStore(s)
	case policy.SetStore:
		var s *store.Sets
		sets := l1.Sets{Namespace: in}
		if h.embedded != nil {
			sets.Whole = math.MaxInt32 // a reload may allow bigger ones
		}
		s, err = store.NewSets(ctx, sets, o)
		n.space, n.api.Offer = s, directory.OfSets(s)
	default:
		var c *cache.Cache
		o.L1 = in
		c, err = cache.New(ctx, o)
		n.space, n.api.Offer = c, directory.OfCache(c)
	}
	return err
}

// openJoin opens a view of two others; script is nil for a pointer.
func (h *Host) openJoin(ns config.Namespace, among map[string]*namespace, script *loading.Source, instead *namespace) (*namespace, error) {
	on, err := join.Pointer(ns.Join.Pointer)
	if err != nil {
		return nil, fmt.Errorf("open namespace %s: %w", ns.Name, err)
	}
	if script != nil {
		on = join.Loaded(script.Loader())
	}
	times := &figures.Recorder{}
	if instead != nil {
		times = instead.times
	}
	failed := &failures{log: h.log.With("namespace", ns.Name), times: times}
	j := join.New(join.Options{Left: among[ns.Join.Left].api.Reader, Right: among[ns.Join.Right].api.Reader,
		On: func(ctx context.Context, left string) (string, bool, error) {
			began := time.Now()
			key, ok, err := on(ctx, left)
			times.Load(time.Since(began))
			if err != nil {
				failed.tell(err)
				script.LogFailure(ctx, "", err)
			}
			return key, ok, err
		}})
	n := &namespace{cfg: ns, failed: failed, times: times, api: directory.Namespace{Offer: directory.OfJoin(j)}}
	n.describe(instead)
	return n, nil
}
