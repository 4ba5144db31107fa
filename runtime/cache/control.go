package cache

// This file implements loader.Control. Only a call for one key is given out as one, so call.load is set.

import (
	"context"

	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/stamp"
)

// DependOn implements loader.Control.
func (call *loaderCall) DependOn(load context.Context, key string) {
	if call.inputs != nil {
		call.load.dependOn(load, key)
	}
}

// OfferStream implements loader.Control. The guard keeps the stream from a reader who arrives after
// the invalidation of one of its tags or inputs (I9, I22).
func (call *loaderCall) OfferStream(tags []string, s loader.Stream) {
	l := call.load
	if l.flight == nil {
		return
	}
	deps := call.inputs.Dependencies().With(l.tiers.Self.Name, tags)
	if deps.Untracked != nil {
		return
	}
	res := l.result(&Item{Lookup: Lookup{Kind: Value, Source: FromLoader}})
	res.stream, res.basis = s, basis{guard: l.tiers.Registry.Guard(l.since, deps.Witnesses)}
	l.group().Announce(l.flight, res)
}

// MayStore implements loader.Control. It only predicts what fill decides.
func (call *loaderCall) MayStore(status int, tags []string, bytes int64) bool {
	l := call.load
	hasNoToken := l.degraded != NotDegraded || l.mode == modeAlone && l.marker == "" // the load's timer may be writing l.leased
	key := stamp.NewGuard(l.since)
	key.Watch(l.stamps, l.key)
	if hasNoToken || !key.Holds() || l.basis.replacedLoader || l.prefersOldEntry(status, true) {
		return false
	}
	if call.inputs != nil {
		deps := call.inputs.Dependencies().With(l.tiers.Self.Name, tags)
		if deps.Untracked != nil || deps.NotInL1 || !l.tiers.Registry.Guard(l.since, deps.Witnesses).Holds() {
			return false
		}
	}
	return l.hasRoom == nil || l.hasRoom(bytes+l.sizeOf(l.key, l.rules.Value("", "", l.policy.TTL)))
}

// ContinueInBackground implements loader.Control.
func (call *loaderCall) ContinueInBackground() {
	if l := call.load; l.flight != nil {
		l.group().Begin(l.flight)
	}
}

// AfterStore implements loader.Control.
func (call *loaderCall) AfterStore(done func()) { call.load.afterStore = done }

// joinStream hands an acceptable stream to the reader. A read of the latest value must wait for
// the result, whose inputs it checks in L1 (I17).
func (r *read) joinStream(ctx context.Context, s loader.Stream) {
	if r.http != nil && !r.latest {
		r.joinedStream = s.Join(ctx)
	}
}
