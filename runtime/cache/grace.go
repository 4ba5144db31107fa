package cache

// This file serves expired values: stale-while-revalidate, stale-if-error and
// loads.soft-timeout. Every such answer comes straight from an L1 read, because an
// invalidation deletes the value there (I19).

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// revalidationPause is the least time after a failed revalidation before any instance
// tries the key again.
const revalidationPause = time.Second

// grace is the state of a key whose value in L1 has expired.
type grace struct {
	found    bool        // a read found that value
	replaces bool        // the load's token is the refresh token of that value
	refused  bool        // the read does not accept that value
	unusable bool        // no read does: it is only kept for the loader
	reading  *l1.Reading // at stepRevalidate

	// Of a load that runs apart from its flight.
	background bool          // no reader waits for it
	done       chan struct{} // closed when it has finished
}

// routeExpired acts on an L1 read that found an expired value.
func (l *load) routeExpired(expired *l1.Reading) {
	holder, soft := expired.Holder, l.policy.Loads.SoftTimeout
	loadingFor := l.policy.LeaseTTL - expired.Left
	l.grace.found = true
	l.grace.unusable = !l.mayServe(&expired.Entry, expired.ExpiredFor)
	l.grace.refused = l.grace.unusable || !l.acceptsExpired(Lookup{StaleFor: expired.ExpiredFor})
	switch {
	case l.wantsExpired:
		found := lookupOf(expired)
		found.Source, found.Grace = FromStale, GraceRevalidating
		l.finish(found, nil)
	case expired.Granted():
		l.counts.leases.Granted.Add(1)
		l.endWait(&l.counts.leases.TakenOver)
		l.loadUnder(expired)
		if !l.grace.refused {
			l.step, l.grace.reading = stepRevalidate, new(*expired)
		}
	case l.grace.refused && holder.Paused && l.mode != modeReload:
		l.bypass(LeaseWait)
	case l.grace.refused:
		l.awaitLease(expired)
	case holder.Paused && expired.ExpiredFor < l.rules.Grace(&expired.Entry.Body).StaleIfError:
		l.serveExpired(expired, GraceError)
	case l.revalidatesInBackground(expired):
		l.serveExpired(expired, GraceRevalidating)
	case soft != policy.Off && loadingFor >= soft:
		l.serveExpired(expired, GraceTimeout)
	case l.batch:
		l.leaveBatch()
	default:
		if soft != policy.Off {
			expired.Left = min(expired.Left, soft-loadingFor) // limits the pause
		}
		l.awaitLease(expired)
	}
}

func (c *Cache) revalidatesInBackground(expired *l1.Reading) bool {
	return expired.ExpiredFor < c.rules.Grace(&expired.Entry.Body).StaleWhileRevalidate
}

// mayServe reports whether the grace periods of an expired value allow serving it.
func (c *Cache) mayServe(e *entry.Entry, expiredFor time.Duration) bool {
	periods := c.rules.Grace(&e.Body)
	return expiredFor < max(periods.StaleWhileRevalidate, periods.StaleIfError)
}

func (r *read) acceptsExpired(found Lookup) bool {
	return !r.fresh && (r.maxStale <= 0 || found.StaleFor <= r.maxStale)
}

// serveExpired finishes the load with the reading, if that is an expired value that the
// read accepts.
func (l *load) serveExpired(reading *l1.Reading, why Grace) bool {
	found := lookupOf(reading)
	found.Source, found.Grace, found.StaleFor, found.TTL = FromStale, why, reading.ExpiredFor, 0
	if l.classify(reading) != l1.Expired || !l.acceptsExpired(found) || !l.mayServe(&reading.Entry, reading.ExpiredFor) {
		return false
	}
	l.basis = l.basisOf(&reading.Entry)
	l.finish(found, nil)
	return true
}

// revalidate loads keys apart from their flights, so that those can finish first.
func (c *Cache) revalidate(loads []*load) {
	if len(loads) == 0 {
		return
	}
	detached := make([]*load, len(loads))
	for i, l := range loads {
		d, expired := new(*l), l.grace.reading
		d.flight, d.step, d.ctx = nil, stepLoad, context.WithoutCancel(l.ctx)
		d.grace.done, d.grace.background = make(chan struct{}), c.revalidatesInBackground(expired)
		detached[i], l.leased = d, false
		if d.grace.background {
			d.ctx = c.backgroundContext(l.ctx)
			l.serveExpired(expired, GraceRevalidating)
			continue
		}
		awaiting := new(*l) // the caller still reads l
		l.step = stepDone
		c.tasks.Go(func() { awaiting.awaitRevalidation(d) })
	}
	c.tasks.Go(func() { c.loadMissing(detached) })
}

// awaitRevalidation finishes the load with the result of its detached load, or with the
// expired value if that is slow or fails.
func (l *load) awaitRevalidation(detached *load) {
	began := time.Now()
	finishes := func(within time.Duration) bool {
		select {
		case <-detached.grace.done:
			return true
		case <-time.After(within - time.Since(began)):
			return false
		}
	}
	if soft := l.policy.Loads.SoftTimeout; soft != policy.Off && !finishes(soft) && l.fallBack(GraceTimeout) {
		return
	}
	item, failed := Item{Err: l.timeoutError()}, true
	if finishes(l.policy.Loads.Timeout) {
		item, l.basis = detached.Item, detached.basis
		failed = item.Err != nil || detached.keepsOld
	}
	if !failed || !l.fallBack(GraceError) {
		l.finish(item.Lookup, item.Err)
	}
}

// keepsOldEntry reports whether the load's result is an origin's failure that must not take the place of the
// entry. Only a failure with a lifetime of its own replaces an entry that can no longer be served.
func (l *load) keepsOldEntry() bool {
	meta := httpvalue.MetaOf(l.Lookup.Value, l.Lookup.ContentType)
	return l.prefersOldEntry(meta.Status, meta.Kind == httpvalue.Complete && !l.noStore)
}

// prefersOldEntry is keepsOldEntry for a response with that status.
func (l *load) prefersOldEntry(status int, isStorable bool) bool {
	return httpvalue.IsFailure(status) && (l.replaces || l.grace.replaces) && (!isStorable || !l.grace.unusable)
}

// fallBack reads L1 again, since the expired value may have been invalidated during the
// load, and finishes with what it finds. It reports false if there is nothing to serve.
func (l *load) fallBack(why Grace) bool {
	reading, err := l.readVerified(l.ctx, l.key, l.rules.MaxGrace())
	if err != nil {
		return false
	}
	if l.classify(reading) == l1.Hit {
		l.finish(l.storeHit(reading), nil)
		return true
	}
	return l.serveExpired(reading, why)
}
