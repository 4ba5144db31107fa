package regionlog

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"golang.org/x/sync/errgroup"
)

const (
	concurrency = 32 // of namespaces, and of the floors of one
	// The applier keeps publishing as the same node in a namespace while that has changes, within
	// these limits. Each node costs the subscribers some memory.
	maxIdle = time.Minute
	maxOpen = 1024
)

// Target is a namespace of this region.
type Target struct {
	Storage string // its name in Redis
	// Policy is nil if this instance has no definition of the namespace. It may then be a store, so
	// the applier removes only entries that are evidently a cache's, and sets no new floors.
	Policy *policy.Policy
}

// applier invalidates directly in L1. It therefore needs no open namespace, logs nothing, and has no
// retry queue that could hide a failure. The caches of this instance hear its frames like those of
// any other. Its methods must not be called concurrently.
type applier struct {
	redis     *l1.Client
	resolve   func(name string) (Target, bool)
	sweepNode entry.NodeID

	mu   sync.Mutex
	open map[string]*openNamespace // guarded by mu; by storage name
}

// openNamespace announces its frames, so that subscribers can detect a lost one (I10).
type openNamespace struct {
	*l1.Namespace
	used time.Time
}

func newApplier(redis *l1.Client, resolve func(string) (Target, bool)) *applier {
	withoutStores := func(name string) (Target, bool) {
		t, ok := resolve(name)
		return t, ok && (t.Policy == nil || !t.Policy.Type.Sole())
	}
	return &applier{redis: redis, resolve: withoutStores, sweepNode: entry.NewNodeID(), open: map[string]*openNamespace{}}
}

// apply carries out a batch. The namespaces that it invalidates as a whole share one scan.
func (a *applier) apply(ctx context.Context, w work) error {
	defer a.closeIdle(ctx, maxIdle)
	targets, whole := map[string]Target{}, map[string]Target{}
	for name, changes := range w {
		if t, ok := a.resolve(name); ok {
			if targets[name] = t; changes.everything {
				whole[t.Storage] = t
			}
		}
	}
	err := forEach(targets, func(name string, t Target) error {
		ns, err := a.namespace(ctx, t.Storage)
		if err != nil {
			return err
		}
		return t.apply(ctx, ns, w[name])
	})
	if err != nil || len(whole) == 0 {
		return err
	}
	var prefix string
	if len(whole) == 1 {
		prefix = slices.Collect(maps.Keys(whole))[0] + ":"
	}
	return a.sweep(ctx, prefix, whole, func(string) (Target, bool) { return Target{}, false })
}

// sweepAll invalidates every shared namespace that has keys in Redis.
func (a *applier) sweepAll(ctx context.Context) error {
	return a.sweep(ctx, "", map[string]Target{}, a.resolve)
}

// sweep invalidates the targets, and adds to them the namespaces that it meets and discover accepts.
// Its frames are not announced, because it ends with a reset of each namespace.
func (a *applier) sweep(ctx context.Context, prefix string, targets map[string]Target, discover func(string) (Target, bool)) error {
	err := a.redis.EachEntry(ctx, prefix, func(page map[string][]string) error {
		for name := range page {
			if _, known := targets[name]; known {
				continue
			}
			if t, ok := discover(name); ok && t.Storage == name {
				targets[name] = t
			} else {
				delete(page, name)
			}
		}
		return forEach(page, func(name string, keys []string) error {
			// The values may have been invalidated long ago, so they leave no stale copies.
			return targets[name].remove(ctx, a.redis.Namespace(name, a.sweepNode), keys, Evict)
		})
	})
	if err != nil {
		return err
	}
	return forEach(targets, func(name string, _ Target) error { // L2 can hold what Redis has evicted
		return a.redis.Namespace(name, a.sweepNode).TellReset(ctx)
	})
}

func (a *applier) namespace(ctx context.Context, name string) (*l1.Namespace, error) {
	a.mu.Lock()
	ns, joined := a.open[name]
	if !joined {
		ns = &openNamespace{Namespace: a.redis.TransientNamespace(name, entry.NewNodeID())}
		a.open[name] = ns
	}
	ns.used = time.Now()
	a.mu.Unlock()
	if joined {
		return ns.Namespace, nil
	}
	return ns.Namespace, ns.Join(ctx)
}

// closeIdle closes the namespaces that have been idle for the given time, or all if there are too many.
func (a *applier) closeIdle(ctx context.Context, idle time.Duration) {
	closing := map[string]*openNamespace{}
	a.mu.Lock()
	tooMany := len(a.open) > maxOpen
	for name, ns := range a.open {
		if tooMany || time.Since(ns.used) >= idle {
			closing[name] = ns
			delete(a.open, name)
		}
	}
	a.mu.Unlock()
	_ = forEach(closing, func(_ string, ns *openNamespace) error { // never fails
		ns.Leave(context.WithoutCancel(ctx))
		return nil
	})
}

// apply carries out the changes of keys, tags and prefixes.
func (t Target) apply(ctx context.Context, ns *l1.Namespace, w *namespaceWork) error {
	keys, floors := map[Kind][]string{}, w.floors
	for key, kind := range w.removals {
		keys[kind] = append(keys[kind], key)
	}
	if t.Policy == nil || !t.Policy.Type.Versioned() {
		keys[Invalidate], floors = slices.AppendSeq(keys[Invalidate], maps.Keys(floors)), nil
	}
	for kind, keys := range keys {
		if err := t.remove(ctx, ns, keys, kind); err != nil {
			return err
		}
	}
	err := forEach(floors, func(key string, version uint64) error {
		_, _, err := ns.DropIfNewer(ctx, key, version, t.remains(Invalidate))
		if l1.Full(err) { // Only a key that holds nothing needs memory, so just the floor is lost.
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := cmp.Or(ns.InvalidateTags(ctx, slices.Collect(maps.Keys(w.tags)))...); err != nil {
		return err
	}
	if t.Policy == nil { // the scan never changes a store's data
		return ns.InvalidatePrefixes(ctx, w.prefixes, policy.Default().TombstoneTTL)
	}
	return ns.InvalidatePrefixes(ctx, w.prefixes, t.remains(Evict).TombstoneTTL)
}

// remove applies an Invalidate, Evict or Purge.
func (t Target) remove(ctx context.Context, ns *l1.Namespace, keys []string, kind Kind) error {
	for batch := range slices.Chunk(keys, frame.MaxKeys) {
		var errs []error
		if t.Policy == nil {
			errs = ns.InvalidateCopies(ctx, batch, policy.Default().TombstoneTTL)
		} else {
			errs = ns.Invalidate(ctx, batch, t.remains(kind))
		}
		if err := cmp.Or(errs...); err != nil {
			return err
		}
	}
	return nil
}

// remains returns what a removal leaves behind under the target's policy.
func (t Target) remains(kind Kind) (r l1.Remains) {
	p := t.Policy.WithDefaults()
	if kind == Invalidate {
		r.StaleTTL = max(p.StaleTTL, 0)
	}
	if kind != Purge && p.Type.Versioned() {
		r.TombstoneTTL = p.TombstoneTTL
	}
	return r
}

// forEach calls fn concurrently and returns the first error. It starts no further calls after that.
func forEach[V any](items map[string]V, fn func(string, V) error) error {
	g, failed := errgroup.WithContext(context.Background())
	g.SetLimit(concurrency)
	for key, value := range items {
		if failed.Err() != nil {
			break
		}
		g.Go(func() error { return fn(key, value) })
	}
	return g.Wait()
}
