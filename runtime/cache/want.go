package cache

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// Want is what a reader asks of an answer besides a value. The zero Want asks nothing.
type Want struct {
	// MaxAge bounds how long ago Redis was asked for what this process's copy holds; 0:
	// any copy will do; policy.Off: none will. An answer that is no copy was asked for
	// after the read began, so that it shows every write which had returned by then,
	// whichever instance it was made on.
	MaxAge time.Duration
	// MaxStale bounds how long ago a stale answer was invalidated; 0: any will do;
	// policy.Off: none will.
	MaxStale time.Duration
	// Anew asks the loader, though a tier may hold the key, and has every instance follow.
	// Where there is no loader it asks Redis.
	Anew bool
	// Held takes only what a tier holds: nothing is loaded. With Anew, nothing will do.
	Held bool
}

func (w Want) takesCopy(found *Lookup) bool {
	return !w.Anew && (w.MaxAge == 0 || found.Age < w.MaxAge)
}

func (c *Cache) beyondL2(ctx context.Context, key string, w Want, own loader.Loader, inLoad bool) (Lookup, error) {
	if w.Held {
		return c.peek(ctx, key)
	}
	return c.miss(ctx, key, wish{
		own: own, fresh: inLoad || w.MaxStale == policy.Off || w.Anew, maxStale: w.MaxStale,
		latest: w.MaxAge != 0 || w.Anew, anew: w.Anew && c.loader != nil,
	})
}

// again loads a key that L1 may hold: under the token of a refresh, however much of the
// value's life is left, or under the lease. Another's load that has either may have read
// the source too early; it is waited for, and then the key is loaded all the same.
func (r *read) again() (Lookup, error) {
	if r.pending.Find(r.key) != nil {
		return r.pastL1()
	}
	var wait leaseWait
	defer wait.stop()
	refresh := r.askRefresh(Forever)
	for ask := refresh; ; {
		r.sent, r.asked = r.l2.Now(), r.askNext()
		reading, err := r.l1.Read(r.ctx, r.key, ask)
		switch {
		case err != nil:
			return r.redisDown(err)
		case reading.Granted():
			r.endWait(wait, leaseTakenOver)
			return r.replace(reading)
		case reading.Kind == l1.Miss:
			ask = r.ask(r.source)
			continue
		case reading.Kind != l1.Hit && reading.Kind != l1.Held:
			return r.through() // content of others
		}
		ask, r.waited = refresh, true
		if again, err := r.pause(&wait, reading); err != nil {
			return Lookup{}, err
		} else if !again {
			r.endWait(wait, leaseTimedOut)
			return r.bypass(LeaseWait)
		}
	}
}

// replace loads under a token and has nobody keep what was there before: neither readers
// of this instance who had read L1 by then, nor other instances.
func (r *read) replace(reading l1.Reading) (Lookup, error) {
	r.counts.leases[leaseGranted].Add(1)
	r.floor = max(reading.Floor, reading.Entry.Version)
	found, err := r.load(reading.Token)
	found.PassedL1 = reading.Kind == l1.Hit && err == nil
	if !found.StoredL1 && !r.cleared {
		return found, err
	}
	r.l2.Invalidate(r.key)
	found.LocalTTL = 0
	if err := r.l1.Tell(r.afterwards(), r.key); err == nil {
		r.counts.sent.Add(1)
	} else if r.notices.untold.Due() {
		r.log.Warn("could not publish the invalidation after a forced reload", "error", err)
	}
	return found, nil
}
