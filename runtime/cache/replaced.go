package cache

// This file keeps the results of a replaced loader from outliving an invalidation (I40). Such a loader
// still answers the requests that began before its replacement, and all requests while its successor starts.

import (
	"context"
	"slices"

	"github.com/cocache/cocache/runtime/stamp"
)

// checkLoader must follow the lease and the stamp, and precede the loader call. If the loader is
// current then, any invalidation that follows its replacement destroys both.
func (c *Cache) checkLoader(ctx context.Context, loads []*load) {
	if c.loaderIsCurrent == nil {
		return
	}
	now, lastCurrent := stamp.Now(), stamp.Time(c.currentAt.Load()) // before the answer: a successor may become current after it
	leased := slices.ContainsFunc(loads, (*load).mayFill)
	if c.loaderIsCurrent(ctx, leased) {
		c.currentAt.Store(uint64(now))
		return
	}
	for _, l := range loads {
		l.ownLoaderReplaced = true
		l.basis.replacedLoader = true
		l.lastCurrent = lastCurrent
	}
}

// inheritReplaced stores a result that was computed from a replaced loader's like one of those. Nothing
// tells when its input was invalidated, so any earlier invalidation keeps it out of L2.
func (l *load) inheritReplaced(call *loaderCall) {
	if call != nil && call.readReplaced.Load() {
		l.basis.replacedLoader = true
		l.lastCurrent = 0
	}
}

// invalidatedSinceCurrent reports whether the key or a witness of its result has been invalidated since
// the loader was last known to be current. Other results may enter L2, which spares the origin while a
// module compiles.
func (l *load) invalidatedSinceCurrent() bool {
	since := l.lastCurrent
	key := stamp.NewGuard(since)
	key.Watch(l.stamps, l.key)
	return !key.Holds() || !l.tiers.Registry.Guard(since, l.basis.witnesses).Holds()
}
