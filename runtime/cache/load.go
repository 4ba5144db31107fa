package cache

import (
	"context"
	"errors"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// load loads under a lease (step 5): a lease that comes to nothing is released
// on every way out.
func (r *read) load(token entry.Token) (Lookup, error) {
	loaded, err := r.call(loader.Request{Key: r.key}, func() { r.release(token) })
	if err != nil {
		if !errors.Is(err, errOverdue) { // whose lease went when it became overdue
			r.release(token)
		}
		return Lookup{}, r.loadError(err)
	}
	if loaded.late {
		return r.fresh(loaded), nil
	}
	if loaded.NoStore {
		r.release(token)
		return r.fresh(loaded), nil
	}
	return r.fill(token, loaded), nil
}

// bypass loads without L1 and keeps a degraded copy (steps 6 to 8).
func (r *read) bypass(reason Reason) (Lookup, error) {
	if r.source == nil {
		return Lookup{Kind: Unpopulated}, nil // which is no degraded answer: nothing was loaded
	}
	r.counts.degraded[reason].Add(1)
	loaded, err := r.call(loader.Request{Key: r.key}, func() {})
	if err != nil {
		return Lookup{}, r.loadError(err)
	}
	return r.degrade(loaded, reason), nil
}

// fill stores what was loaded in L1 under the token, then in L2 under the
// stamp.
func (r *read) fill(token entry.Token, loaded loaded) Lookup {
	sent := r.l2.Now()
	done, err := r.l1.Fill(r.afterwards(), r.key, token, loaded.Fill)
	return r.filled(token, loaded, sent, done, err)
}

// filled goes on once the fill was answered. A fill that Redis refused for
// sure leaves the lease unused; one of unknown outcome took effect before any
// later invalidation, or never will. What is older than what the key remembers goes
// to its readers and nowhere else.
func (r *read) filled(token entry.Token, loaded loaded, sent l2.Instant, done l1.Filled, err error) Lookup {
	if err != nil {
		r.counts.fills[fillFailed].Add(1)
		if r.notices.unstored.Due() {
			r.log.Warn("loaded value could not be stored in Redis", "error", err)
		}
		if !outcomeUnknown(err) {
			r.release(token)
		}
		return r.degrade(loaded, FillRefused)
	}
	if !done.Stored {
		r.counts.fills[fillRefused].Add(1)
		r.outdated = done.Outdated
		return r.degrade(loaded, FillRefused)
	}
	r.counts.fills[fillStored].Add(1)
	loaded.Version = done.Version
	found := r.fresh(loaded)
	if loaded.TTL == policy.Off { // the fill only removed what the key held
		r.cleared = true
		r.l2.Drop(r.key, r.noted)
		return found
	}
	found.StoredL1, found.TTL = true, loaded.TTL
	found.LocalTTL = r.store(r.copyFor(found, sent))
	return found
}

// degrade keeps a stamp-fenced copy for a short while of what L1 did not take.
func (r *read) degrade(loaded loaded, reason Reason) Lookup {
	found := r.fresh(loaded)
	found.Degraded = reason
	if reason == FillRefused {
		r.counts.degraded[reason].Add(1)
	}
	tooOld := r.outdated || loaded.Versions && loaded.Version != 0 && loaded.Version < r.floor
	if loaded.NoStore || loaded.late || tooOld {
		return found
	}
	found.LocalTTL = r.store(&l2.Copy{Kind: found.Kind, Degraded: true, Value: found.Value,
		Marks: found.marks(), Asked: r.sent,
		Until: r.l2.Now().Add(min(loaded.TTL, r.rules.Load().DegradedMaxAge))})
	return found
}

// fresh is the answer to the readers of a load, before anything is stored.
func (r *read) fresh(loaded loaded) Lookup {
	return Lookup{Kind: kindOf(loaded.State), Source: FromLoader, Value: loaded.Body.Payload,
		ContentType: loaded.Body.ContentType, Version: loaded.Version, Waited: r.waited}
}

// kindOf is what a value or a negative entry says of its key.
func kindOf(s entry.State) Kind {
	if s == entry.Negative {
		return Absent
	}
	return Value
}

// release gives an unused lease back, whether or not anybody still waits.
func (r *read) release(token entry.Token) {
	r.counts.leases[leaseReleased].Add(1)
	r.giveBack(token)
}

func (r *read) giveBack(token entry.Token) {
	r.givenBack(r.l1.Release(r.afterwards(), r.key, token))
}

// givenBack takes how giving a token back went.
func (c *Cache) givenBack(err error) {
	if err != nil && c.notices.unreleased.Due() {
		c.log.Warn("lease could not be released; it will expire", "error", err, "after", c.policy.LeaseTTL)
	}
}

// afterwards is the context of what must be done though nobody waits.
func (r *read) afterwards() context.Context { return context.WithoutCancel(r.ctx) }
