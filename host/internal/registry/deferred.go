package registry

// A tenant's loader is opened at its first load, so that writes, invalidations and hits in Redis
// do not start it. One that replaces a running loader is opened at once.
//
// Whether a loader takes batches is known only when it is open. A cache learns that when it is
// built, so such a loader gets one more version.

import (
	"context"

	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/loading"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// deferLoader is step 2 for a tenant's namespace. It runs no code and cannot fail.
func (u *update) deferLoader(opener *loading.Opener) {
	d := u.definition
	if d.release.Err != nil {
		u.source = opener.Unavailable(d.effective(), d.release.Err)
		return
	}
	var running *loading.Source
	if u.base != nil {
		running = u.base.source
	}
	u.source = opener.Defer(d.effective(), d.settings, running, u.entry.loaderTried)
}

// loaderTried follows each attempt to open a deferred loader.
func (e *entry) loaderTried(ctx context.Context) {
	if _, err := e.active().source.StartState(); err != nil && e.startNotice.Due() {
		e.log.Warn("cannot start the namespace's loader; retrying", "error", loader.Clean(err.Error()))
	}
	if f := e.follower.Load(); f != nil {
		f.Report()
	}
	e.enableBatches(ctx)
}

// batchOpener is the Reader of a version whose loader was not yet open. It opens the loader before
// a batch is read, because each key would otherwise cause a load of its own.
type batchOpener struct {
	cacheReader
	version *Version
}

// cacheReader is the Reader of a cache, with the shortcut for hits that the listeners look for.
type cacheReader interface {
	directory.Reader
	AtHand(ctx context.Context, key string) (cache.Lookup, bool)
}

func (r batchOpener) GetAll(ctx context.Context, keys []string) []cache.Item {
	source := r.version.source
	if source.Await(ctx) != nil || !source.TakesBatches() { // the loads report the error
		return r.cacheReader.GetAll(ctx, keys)
	}
	r.version.entry.enableBatches(ctx)
	if v := r.version.entry.active(); v.source == source && v.batches {
		return v.api.Reader.GetAll(ctx, keys) // it closes only after r.version, which the caller holds
	}
	return r.cacheReader.GetAll(ctx, keys)
}
