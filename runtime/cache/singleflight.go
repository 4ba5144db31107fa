package cache

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/internal/witness"
	"github.com/cocache/cocache/runtime/loader"
)

// result is what a flight delivers to its callers.
type result struct {
	Item
	seq int // of the L1 read that it is based on

	basis        basis
	epoch        uint64        // of the Cache that ran the flight
	replaced     *Cache        // that Cache, if its loader was no longer current
	graceRefused bool          // L1 had an expired value that the leader did not accept
	stream       loader.Stream // of a response that is still arriving; nil for a result
}

func (r *read) result(item *Item) result {
	res := result{Item: *item, seq: r.seq, basis: r.basis, epoch: r.epoch}
	if r.ownLoaderReplaced {
		res.replaced = r.Cache
	}
	return res
}

// group returns the read's singleflight group. Forced reloads have their own, so that
// callers that L1 can answer do not wait for the loader. So do reads that may refuse an
// expired value.
func (r *read) group() *flight.Group[result] {
	switch r.mode {
	case modeReload:
		return &r.demanded
	case modeAlone:
		return &r.alone
	}
	if (r.fresh || r.maxStale > 0) && r.rules.MaxGrace() > 0 {
		return &r.strict
	}
	return &r.flights
}

// wait returns when the flight finishes, offers an acceptable stale value or times
// out, or when ctx ends.
func (r *read) wait(ctx context.Context) (res result) {
	defer r.group().Leave(r.flight)
	r.counts.waiters.Add(1)
	defer r.counts.waiters.Add(-1)
	for offered := r.seat.Offered; ; {
		select {
		case <-r.flight.Done():
			if res = r.flight.Result(); !r.seat.Leads && r.flight.WasOverdue() {
				res.Item = Item{Err: r.timeoutError()}
			}
		case <-offered:
			if res, offered = r.group().Offered(r.flight); !r.accepts(res) {
				continue
			}
			if res.stream != nil {
				r.joinStream(ctx, res.stream)
				continue
			}
		case <-r.seat.Overdue:
			return result{Item: Item{Err: r.timeoutError()}}
		case <-ctx.Done():
			return result{Item: Item{Err: context.Cause(ctx)}}
		}
		res.Lookup.Joined = !r.seat.Leads
		return res
	}
}

// accepts reports whether a waiter may use the result of another caller's flight.
func (r *read) accepts(res result) bool {
	if res.Err == errDeferred {
		return r.batch // a single read does not wait for the turn of another caller's batch
	}
	if isLeftToOthers(res.Err) {
		return false // the value may be this caller's
	}
	if invalid, ok := errors.AsType[*InvalidError](res.Err); ok && invalid.What == "batch" {
		return false // the value did not fit in the leader's batch
	}
	_, readFailed := errors.AsType[*ReadError](res.Err)
	unknown := readFailed || res.Err == nil && res.Lookup.Source == FromNone
	switch {
	case r.callerLoader != nil && unknown, r.loader != nil && res.Lookup.Kind == Unpopulated:
		return false // the leader could not load, but this caller can
	case res.isPersonal(), !r.mayGet(r.key, res.Lookup.Value, res.Lookup.ContentType, r.callerLoader != nil):
		return false // I41
	case res.Err == nil && res.Lookup.Source != FromNone && res.epoch < r.epoch:
		return false // I24
	case res.replaced != nil && res.replaced != r.Cache:
		return false // I40
	case !res.basis.guard.Covers(r.since):
		return false // a tag or dependency was invalidated before this caller arrived (I22)
	case res.Err != nil && res.graceRefused && !r.fresh:
		return false // this caller can take the expired value
	case res.Lookup.Grace != NoGrace:
		return r.acceptsExpired(res.Lookup)
	case res.Lookup.Source == FromStale:
		return r.acceptsStale(res.Lookup) && r.seat.Came(res.seq) // I14
	}
	return !r.latest || res.Err != nil || r.seat.Came(res.seq) // I17
}

// begin reports whether the load is still wanted. If so, its flight is no longer
// canceled when the last caller leaves, unless it forwards a request.
func (l *load) begin() bool {
	switch {
	case l.flight == nil:
		return l.life.Err() == nil
	case l.isForward():
		return l.ctx.Err() == nil
	}
	return l.group().Begin(l.flight)
}

// isForward reports whether the load forwards its reader's request. See HTTPRules.ForwardsRequest.
func (l *load) isForward() bool {
	return l.http != nil && l.flight != nil && l.http.ForwardsRequest(l.ctx)
}

// markForwardTimeout marks the timeout of a flight that forwards its leader's request, as the loader
// marks its own errors.
func (r *read) markForwardTimeout(err error) error {
	if err != nil && r.http != nil && errors.As(err, new(*LoadTimeoutError)) && r.http.ForwardsRequest(r.flight.Context()) {
		return caller.OwnFailure(err)
	}
	return err
}

// loaderCall is the context of a running loader call, by which reads made by
// the loader can be recognized. It is nil outside of a loader.
type loaderCall struct {
	lazyctx.Context
	shutdown lazyctx.Context // follows core.loads
	expired  sync.WaitGroup  // done when an overdue call has released its tokens

	cache   *core
	keys    []string
	started flight.Serial
	parent  *loaderCall
	ofBatch bool            // the call loads for a GetAll
	load    *load           // nil if the call is for several keys
	inputs  *witness.Inputs // nil unless the namespace tracks inputs

	readReplaced atomic.Bool // it has read the result of a replaced loader
}

type loaderCallKey struct{}

func (call *loaderCall) Value(key any) any {
	if key == (loaderCallKey{}) {
		return call
	}
	return call.Context.Value(key)
}

func loaderCallOf(ctx context.Context) *loaderCall {
	call, _ := ctx.Value(loaderCallKey{}).(*loaderCall)
	return call
}

// start returns the last flight that is too old for the loader to join: the inputs of
// a value must not be older than its load (I9).
func (call *loaderCall) start() flight.Serial {
	if call == nil {
		return 0
	}
	return call.started
}

// checkRead rejects invalid keys, and keys that the caller is itself loading.
func (c *Cache) checkRead(ctx context.Context, call *loaderCall, key string) error {
	for ; call != nil; call = call.parent {
		if call.cache == c.core && slices.Contains(call.keys, key) {
			return ErrRecursion
		}
	}
	return c.checkKey(c.plainKey(ctx, key))
}
