package cache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cocache/cocache/internal/recovery"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/internal/admission"
	"github.com/cocache/cocache/runtime/internal/entryrules"
	"github.com/cocache/cocache/runtime/internal/witness"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// errExited: a Go loader did not return, but ended the goroutine that it was called on.
var errExited = loader.Failf("the loader called runtime.Goexit")

func (c *Cache) timeoutError() error { return &LoadTimeoutError{c.policy.Loads.Timeout} }

func limitsOf(p policy.Loads) admission.Limits {
	return admission.Limits{
		MaxActive: p.MaxConcurrent, MaxQueued: p.MaxQueued, MaxWait: p.QueueWait, MaxHold: p.Timeout,
		ErrBusy:      &OverloadedError{Limit: "loads.max-concurrent", Value: fmt.Sprint(p.MaxConcurrent), RetryAfter: p.QueueWait},
		ErrQueueFull: &OverloadedError{Limit: "loads.max-queued", Value: fmt.Sprint(max(p.MaxQueued, 0)), RetryAfter: p.QueueWait},
	}
}

// acquireSlot takes a limiter slot for one loader call, or sets the error of its loads.
// A refresh does not queue.
func (c *Cache) acquireSlot(ctx context.Context, loads []*load) bool {
	if l := loads[0]; l.mode == modeRefresh {
		if l.Err = c.limiter.TryAcquire(); l.Err != nil {
			l.declineRefresh(l.token)
		}
		return l.Err == nil
	}
	began := c.l2.Now()
	err := loads[0].awaitSlot(ctx)
	if c.isObserved {
		c.observer.Queued(c.l2.Now().Sub(began))
	}
	if err != nil {
		reject(loads, err)
	}
	return err == nil
}

// awaitSlot lets the loads of waiting readers go first, because the expiry of a tag starts background
// revalidations as fast as hits arrive.
func (l *load) awaitSlot(ctx context.Context) error {
	if l.grace.background {
		return l.limiter.AcquireLast(ctx)
	}
	return l.limiter.Acquire(ctx)
}

// reject sets the error of loads that got no slot.
func reject(loads []*load, err error) {
	for _, l := range loads {
		l.Err = err
		l.outcome().Add(1)
	}
}

// needsSlot reports whether the load takes a limiter slot. A coalesced call takes one for all
// its keys. A load for a batch's own loader runs in that loader's slot, because the batch may
// hold all the others.
func (l *load) needsSlot() bool {
	for call := loaderCallOf(l.ctx); call != nil; call = call.parent {
		if call.cache == l.core && call.ofBatch {
			return false
		}
	}
	return !l.coalesces()
}

// usesLoadAll reports whether the key is loaded in one call with the rest of its batch.
func (l *load) usesLoadAll() bool { return l.batch && !l.deferred && l.batchLoader != nil }

// coalesces reports whether the key waits for others during loads.batch-window. Reads
// made by a loader do not, because detecting recursion requires their own context.
// Neither does a caller's entry, because a call has one set of headers.
func (l *load) coalesces() bool {
	enabled := l.policy.Loads.BatchWindow != policy.Off && l.batchLoader != nil
	return enabled && !l.batch && l.mode != modeRefresh && l.mode != modeAlone && l.callerLoader == nil && loaderCallOf(l.ctx) == nil && !caller.IsEntryKey(l.key)
}

// loaded is what a loader call produced for one key.
type loaded struct {
	loader.Outcome
	call *loaderCall // nil if the loader was not called
	// excess replaces the call's inputs for a result beyond maxCallTags. It keeps the result out of the cache.
	excess *witness.Inputs
}

// maxCallTags limits the tags of all results of one call. Each takes hundreds of bytes while it is stored.
const maxCallTags = 100_000

// inputs returns those of the whole call, or nil unless the namespace has tags.
func (o *loaded) inputs() *witness.Inputs {
	if o.call == nil {
		return nil
	}
	return cmp.Or(o.excess, o.call.inputs)
}

// callLoader makes one loader call and sets the result of each load. A loader may ignore
// its context, so after loads.timeout a timer fails the waiters and releases the tokens.
func (c *Cache) callLoader(ctx context.Context, loads []*load) {
	began := time.Now()
	call := c.beginCall(ctx, keysOf(loads))
	call.expired.Add(1)
	expire := func() {
		defer call.expired.Done()
		for _, l := range loads {
			if l.flight != nil {
				l.group().Overdue(l.flight)
			}
		}
		call.Expire()
		c.release(context.WithoutCancel(ctx), loads)
	}
	call.SetDeadline(began.Add(c.policy.Loads.Timeout), expire)

	outcomes := make([]loaded, len(loads))
	var err error = errExited // unless the loader returns
	defer func() {
		overdue := !call.end()
		if overdue {
			call.expired.Wait()
		} else if err != nil && time.Since(began) >= c.policy.Loads.Timeout && !errors.As(err, new(*loader.Error)) {
			overdue = true // the loader noticed its deadline before the timer fired
			expire()
		}
		if !overdue && errors.Is(err, loader.ErrNotStarted) {
			if loads[0].maxLoaderWait() > 0 {
				for _, l := range loads {
					l.Err = errDeferred
				}
				return
			}
			err = &OverloadedError{Limit: limitLease, Value: policy.Text(c.policy.LeaseTTL), RetryAfter: c.policy.Loads.QueueWait}
		}
		for i, l := range loads {
			l.overdue = overdue && err != errExited
			l.inheritReplaced(outcomes[i].call)
			l.setResult(outcomes[i].Result, outcomes[i].inputs(), cmp.Or(err, outcomes[i].Err))
			l.recordLoad(time.Since(began), cmp.Or(err, outcomes[i].Err))
		}
		c.recordOrigin(loads, err)
	}()
	err = c.dispatch(ctx, call, loads, outcomes)
}

// dispatch chooses the loader method and sets one outcome per load.
func (c *Cache) dispatch(ctx context.Context, call *loaderCall, loads []*load, outcomes []loaded) (err error) {
	l := loads[0]
	switch {
	case l.usesLoadAll():
		call.ofBatch = true
		return c.guard(call, func(ctx context.Context) error { return c.loadAll(ctx, call.keys, l.request(), outcomes) })
	case l.coalesces():
		window := c.batcher
		if l.grace.background { // a reader's key must not wait in their queue
			window = c.backgroundBatcher
		}
		outcomes[0], err = window.Do(l.key, func(keys []string) ([]loaded, error) {
			l.coalesced = keys
			all := make([]loaded, len(keys))
			return all, c.guardNew(context.WithoutCancel(ctx), keys, func(ctx context.Context) error {
				if err := l.awaitSlot(ctx); err != nil {
					return err
				}
				defer c.limiter.Release()
				return c.loadAll(ctx, keys, l.request(), all)
			})
		})
		return err
	}
	req := l.request()
	if l.mode == modeRefresh || l.grace.background {
		req.Background, req.PreviousVersion = true, l.floor
	}
	if l.previous != nil {
		req.Previous, req.PreviousContentType = l.previous.Entry.Payload, l.previous.Entry.ContentType
	}
	call.load, call.ofBatch = l, l.shared != nil
	outcomes[0].call = call
	return c.guard(call, func(ctx context.Context) (err error) {
		if c.http != nil {
			req.Control = call
		}
		if text := l.spellingOf(l.ctx, l.key); text != "" {
			l.dependOn(ctx, text)
		}
		if caller.IsEntryKey(l.key) {
			outcomes[0].Result, err = l.loadForCaller(ctx, req)
			return err
		}
		outcomes[0].Result, err = l.source().Load(ctx, req)
		return err
	})
}

// request returns the load's key and time limits. A load without a lease gets the time of one.
func (l *load) request() loader.Request {
	left := l.policy.LeaseTTL
	if l.sent != 0 { // not l.leased, which the timer of loads.timeout may be changing
		left -= l.l2.Now().Sub(l.sent)
	}
	return loader.Request{Key: l.key, MaxWait: l.maxLoaderWait(), LeaseEnd: time.Now().Add(left)}
}

// loadAll gives every key the time limits of first.
func (c *Cache) loadAll(ctx context.Context, keys []string, first loader.Request, outcomes []loaded) error {
	reqs := make([]loader.Request, len(keys))
	for i, key := range keys {
		reqs[i] = first
		reqs[i].Key = key
	}
	returned, err := c.batchLoader.LoadAll(ctx, reqs)
	if err == nil && len(returned) != len(keys) {
		return loader.Failf("%d results for %d keys", len(returned), len(keys))
	}
	if err != nil {
		return err
	}
	for i := range outcomes {
		outcomes[i] = loaded{Outcome: returned[i], call: loaderCallOf(ctx)}
	}
	if c.policy.Tags || c.policy.TrackInputs {
		deps := loaderCallOf(ctx).inputs.Dependencies()
		limitTags(outcomes, deps.Tags())
		if deps.Untracked == witness.ErrTooManyInputs {
			c.shrinkCalls(len(keys))
		}
	}
	return nil
}

// The sizes of the calls into which shrinkCalls divides a batch.
const (
	smallCallKeys    = 64
	smallestCallKeys = 16
)

// shrinkCalls divides later batches, after a call for that many keys had too many inputs for its
// results to be cached. A loader that reads an input for each key would otherwise never cache a large batch.
func (c *Cache) shrinkCalls(keys int) {
	switch {
	case keys > smallCallKeys:
		c.maxCallKeys.CompareAndSwap(0, smallCallKeys)
	case keys > smallestCallKeys:
		c.maxCallKeys.Store(smallestCallKeys)
	}
}

// limitTags marks the results that follow the first maxCallTags tags.
func limitTags(outcomes []loaded, inherited int) {
	total := 0
	for i := range outcomes {
		o := &outcomes[i]
		total += len(o.Result.Tags) + inherited
		if total > maxCallTags {
			o.Result.Tags, o.excess = nil, new(witness.Inputs)
			o.excess.Fail(fmt.Errorf("the results of its batch exceed the limit of %d tags together", maxCallTags))
		}
	}
}

// beginCall returns a loader's context, which also ends when Close stops waiting. The caller must set its deadline, and end it.
func (c *Cache) beginCall(ctx context.Context, keys []string) *loaderCall {
	call := &loaderCall{cache: c.core, keys: keys, started: flight.Now(), parent: loaderCallOf(ctx)}
	if c.tracksInputs(ctx, keys[0]) {
		call.inputs = new(witness.Inputs)
	}
	call.Begin(ctx)
	call.shutdown.Follow(&c.loads, func() { call.Cancel(nil) })
	return call
}

// end reports whether the call has ended before its timer fired.
func (call *loaderCall) end() bool {
	call.shutdown.Cancel(nil)
	return call.Close()
}

// guardNew is guard for a new call, of which loads.timeout ends only the context.
func (c *Cache) guardNew(ctx context.Context, keys []string, run func(context.Context) error) error {
	call := c.beginCall(ctx, keys)
	call.SetDeadline(time.Now().Add(c.policy.Loads.Timeout), nil)
	defer call.end()
	return c.guard(call, run)
}

// guard runs the loader of a call. It converts a panic to a loader error.
func (c *Cache) guard(call *loaderCall, run func(context.Context) error) error {
	var ctx context.Context = call
	ctx = caller.With(ctx, nil) // what a caller's loader reads is shared with other callers
	err := recovery.Run(c.log, "loader", func() error { return run(ctx) })
	if panicked, ok := err.(*recovery.Error); ok { // a wrapped one is a failure that the loader has described
		return loader.Failf("panic: %v", panicked.Value)
	}
	return err
}

func (l *load) setValue(res loader.Result) (err error) {
	if l.adoptsValues && l.callerLoader == nil && !l.usesLoadAll() && !l.coalesces() { // a batch's values may share one buffer
		l.value, err = l.rules.Adopted(res)
	} else {
		l.value, err = l.rules.Loaded(res)
	}
	return err
}

// setResult validates what the loader returned for the key.
func (l *load) setResult(res loader.Result, inputs *witness.Inputs, err error) {
	if err == nil {
		err = recovery.Run(l.log, "check of a loaded value", func() error { return l.setValue(res) })
	}
	switch {
	case err == nil:
		l.noStore = res.NoStore
		l.ownTTL = res.TTL != 0
		l.absentTTL = entryrules.UsesAbsentTTL(res, l.value.Body)
		l.track(res.Tags, inputs.Dependencies())
		l.Lookup = Lookup{Kind: kindOf(l.value.State), Source: FromLoader, Value: l.value.Body.Payload,
			ContentType: l.value.Body.ContentType, Version: l.value.Version, Degraded: l.degraded, PassedL1: l.replaces}
		l.keepsOld = l.keepsOldEntry()
		l.noStore = l.noStore || l.keepsOld
	case l.overdue:
		l.Err = l.timeoutError()
	default:
		l.Err = err
	}
}
