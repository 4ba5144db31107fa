package cache

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
)

// FillRefusedError means that the result of a remote load was not stored. The client may
// use the result once, but must not cache it or write it with a put.
type FillRefusedError struct{ Reason string }

func (e *FillRefusedError) Error() string { return "the value was not stored: " + e.Reason }

var (
	errLeaseEnded   = &FillRefusedError{"the key was invalidated or written, or the lease has expired or was already used"}
	errBelowFloor   = &FillRefusedError{"its version is older than the last known version of the key"}
	errOverQuota    = &FillRefusedError{"the namespace has reached storage.max-bytes, or Redis its maxmemory"}
	errTagOrQuota   = &FillRefusedError{"one of its tags was invalidated, was expired or could not be recorded, or " + errOverQuota.Reason}
	errFillRejected = &FillRefusedError{"the key was invalidated, or Redis did not accept the write"}
)

// Fill stores the result of a remote load if the ticket's lease still holds (I1), and
// returns how long the result may be cached. TTLs are treated like a loader's. Errors are
// *FillRefusedError, *InvalidError, *WriteError and ErrClosed. Invalid input leaves the lease held.
func (r *Remote) Fill(ctx context.Context, key, ticket string, res loader.Result) (ttl time.Duration, err error) {
	c := r.cache
	l, generation, err := r.resume(key, ticket)
	if err != nil {
		return 0, err
	}
	l.ctx = context.WithoutCancel(ctx)
	if err := l.setRemoteResult(res); err != nil {
		return 0, err
	}
	l.value.Body.Validity.Generation = generation
	if !c.enter() {
		return 0, ErrClosed
	}
	defer c.tasks.Done()
	defer r.freeSlot(l.token)
	if err := r.fill(l); err != nil {
		r.counts.Refused.Add(1)
		return 0, err
	}
	r.counts.Filled.Add(1)
	return l.Lookup.TTL, nil
}

// setRemoteResult is setResult, but reports bad input as the client's error.
func (l *load) setRemoteResult(res loader.Result) error {
	if len(res.Tags) > 0 {
		if err := l.checkTags(res.Tags...); err != nil {
			return err
		}
	}
	if res.Status == loader.Value {
		if _, err := l.putFill(l.key, res.Value, PutOptions{ContentType: res.ContentType}); err != nil {
			return err
		}
	}
	if l.setResult(res, nil, nil); l.Err != nil {
		return &InvalidError{What: "value", Text: l.Err.Error()}
	}
	return nil
}

// fill verifies the lease, which authenticates the ticket and enforces lease-ttl, and
// then runs step 5.
func (r *Remote) fill(l *load) error {
	loads, ctx := []*load{l}, l.ctx
	switch status := r.l1.CheckLeases(ctx, []l1.KeyToken{{Key: l.key, Token: l.token}}, l.policy.LeaseTTL)[0]; {
	case status.Err != nil:
		return &WriteError{Op: "fill", Err: status.Err}
	case status.Left == 0:
		return errLeaseEnded
	}
	l.leased = true
	// Redis does not know of this instance's pending invalidations (I13) or its generation (I24).
	pending := !l.takeStamp() || l.tiers.Registry.Pending(l.basis.witnesses)
	if pending || l.value.Body.Validity.Generation < l.rules.Generation {
		l.release(ctx, loads)
		return errLeaseEnded
	}
	// After a failure to read the record, the entry is stored and no reader accepts it (I34).
	if prefixes, _ := l.tiers.CurrentPrefixes(ctx); prefixes.Obsoletes(l.key, l.mark.ID()) {
		l.release(ctx, loads)
		return errLeaseEnded
	}
	// The stamp does not cover the client's load. The first bump of Fence outdates it,
	// so the result cannot enter L2 (I12).
	l.tiers.Fence([]string{l.key}, func() []error {
		l.fill(loads)
		// Other instances may have cached a miss. Redis may have applied even a fill that failed.
		l.publish(ctx, "could not publish a remote fill; other instances may report a miss for absent-ttl")
		return []error{nil}
	})
	switch {
	case l.outdated:
		return errBelowFloor
	case l.localOnly && len(l.tags) > 0:
		return errTagOrQuota
	case l.localOnly:
		return errOverQuota
	case l.Lookup.Degraded != NotDegraded:
		return errFillRejected
	}
	return nil
}

// Release ends a lease without a result, so that another caller can take over. It succeeds
// if the lease has already ended. Errors are *InvalidError and *WriteError.
func (r *Remote) Release(ctx context.Context, key, ticket string) error {
	l, _, err := r.resume(key, ticket)
	if err != nil {
		return err
	}
	defer r.freeSlot(l.token)
	if l.grace.replaces { // a failed revalidation: readers get the expired value during the pause
		err = l.l1.Postpone(ctx, key, l.token, l.policy.LeaseTTL, revalidationPause)
	} else {
		err = l.l1.Release(ctx, key, l.token)
	}
	if err != nil {
		return &WriteError{Op: "release", OutcomeUnknown: outcomeUnknown(err), Err: err}
	}
	r.counts.Released.Add(1)
	return nil
}
