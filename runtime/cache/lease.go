package cache

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// leaseWait is the wait for another instance's load.
type leaseWait struct {
	started bool
	until   time.Time // zero before the first pause
	next    time.Duration
	changed <-chan struct{} // nil but while the lease is watched
	unwatch func()          // nil until it is

	holderUntil int64 // identifies the last token seen: its expiry on the server's clock
	released    bool  // an earlier token ended before its expiry, and left no entry
}

// observe notes the token that another load holds now.
func (w *leaseWait) observe(h l1.Holder) {
	w.released = w.released || h.Until != w.holderUntil && h.Now < w.holderUntil
	w.holderUntil = h.Until
}

// nothingToShare reports whether a load that the key waited for stored nothing, because it
// failed or was no-store. Waiting for the next one would make the instances a queue. An
// invalidation also ends a token early, so this is asked one poll later, when its frame
// has bumped the stamp. A prefix ends tokens only through its scan, whose frames name the keys.
func (l *load) nothingToShare() bool {
	return l.leaseWait.released && !l.stamp.Before(l.stamps.LastBump(l.key))
}

// awaitLease handles a key whose token another load holds. It serves a stale value
// (I14) or pauses before the next read. After lease-wait, and at once in a batch, the
// key bypasses L1.
func (l *load) awaitLease(held *l1.Reading) {
	if l.batch {
		l.bypass(LeaseWait)
		return
	}
	if found, ok := l.stale(held.Stale); ok && l.acceptsStale(found) {
		l.basis = l.basisOf(&held.Stale.Entry)
		l.finish(found, nil)
		return
	}
	l.offerStale(held.Stale)
	l.leaseWait.started = true
	if again, err := l.pause(held); err != nil {
		l.finish(Lookup{}, err)
	} else if !again {
		l.endWait(&l.counts.leases.TimedOut)
		if !l.serveExpired(held, GraceTimeout) {
			l.bypass(LeaseWait)
		}
	}
}

// pause sleeps before the next look at what another holds; again is false when lease-wait is over.
// It lasts lease-poll.min; what is beyond that is cut short, once in a wait, when the lease ends.
func (l *load) pause(held *l1.Reading) (again bool, err error) {
	w, poll := &l.leaseWait, l.policy.LeasePoll
	if l.policy.LeaseWait == policy.Off || l.nothingToShare() {
		return false, nil
	}
	w.observe(held.Holder)
	if w.until.IsZero() {
		w.until, w.next = time.Now().Add(l.policy.LeaseWait), poll.Min
	}
	rest := time.Until(w.until)
	if rest <= 0 {
		return false, nil
	}
	pause := min(w.next, held.Left, rest)
	w.next = min(2*w.next, poll.Max)
	timer := time.NewTimer(pause)
	defer timer.Stop()
	var least <-chan time.Time
	if pause > poll.Min && held.Kind == l1.Held {
		least = time.After(poll.Min)
	}
	var changed <-chan struct{}
	for {
		select {
		case <-least:
			if w.unwatch == nil {
				w.changed, w.unwatch = l.l1.Watch(l.key)
			}
			changed = w.changed
		case <-changed:
			w.changed = nil
			return true, nil
		case <-timer.C:
			return true, nil
		case <-l.ctx.Done():
			return false, context.Cause(l.ctx)
		}
	}
}

// endWait counts what a wait came to, if there was one.
func (l *load) endWait(outcome *atomic.Uint64) {
	if l.leaseWait.started {
		outcome.Add(1)
	}
	if until := l.leaseWait.until; !until.IsZero() {
		l.observer.Waited(time.Since(until) + l.policy.LeaseWait)
	}
}

// release returns unused tokens in one round trip (I5). The token of a failed refresh or
// revalidation is postponed instead, which makes all instances back off.
func (c *Cache) release(ctx context.Context, loads []*load) {
	var leases []l1.KeyToken
	for _, l := range loads {
		switch {
		case !l.leased:
		case l.mode == modeRefresh:
			l.postponed = l.refreshBackoff().Truncate(time.Millisecond) // the precision of Redis
			c.logRelease(c.l1.Postpone(ctx, l.key, l.token, c.policy.LeaseTTL, l.postponed))
		case l.pausesRevalidation():
			c.logRelease(c.l1.Postpone(ctx, l.key, l.token, c.policy.LeaseTTL, max(l.backedOff, revalidationPause)))
		default:
			leases = append(leases, l1.KeyToken{Key: l.key, Token: l.token})
		}
		l.leased = false
	}
	if len(leases) > 0 {
		c.counts.leases.Released.Add(uint64(len(leases)))
		c.logRelease(cmp.Or(c.l1.ReleaseAll(ctx, leases)...))
	}
}

// pausesRevalidation reports whether an unused token stays for a while. That needs a value to serve meanwhile, and a
// failure: during the pause, readers get the value as they do in an outage.
func (l *load) pausesRevalidation() bool {
	gaveWay := l.grace.background && errors.As(l.Err, new(*OverloadedError))
	return l.grace.replaces && !l.grace.unusable && !l.basis.overtaken && !gaveWay
}

func (c *Cache) logRelease(err error) {
	if err != nil && c.notices.unreleased.Due() {
		c.log.Warn("lease could not be released; it will expire", "error", err, "after", c.policy.LeaseTTL)
	}
}
