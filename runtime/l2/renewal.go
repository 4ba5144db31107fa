package l2

// This file finds the entries that are in use and about to reach their maximum age. The cache checks
// them in L1, and extends those that are unchanged (I39).

import (
	"time"

	"github.com/cocache/cocache/runtime/internal/segments"
	"github.com/cocache/cocache/runtime/stamp"
)

const (
	// passesPerAge is how often the entries are visited within their maximum age. The last two visits can renew one.
	passesPerAge = 5
	// minRenewedAge is the shortest maximum age that is worth the visits.
	minRenewedAge = time.Second
	// renewalBatch is how many keys are checked together. Other commands wait in Redis for a whole batch.
	renewalBatch = 64
	// maxRenewalPause is the longest time from one batch to the next.
	maxRenewalPause = 20 * time.Millisecond
)

type renewal struct {
	interval time.Duration // between passes
	check    func(keys []string) error
}

// SetRenewal makes the tier call check in the background, with the keys of entries that have had a hit and
// are near maxAge. check calls Renew for those that are unchanged. An error ends the calls until the next pass.
func (t *Tier) SetRenewal(maxAge time.Duration, check func(keys []string) error) {
	if maxAge < minRenewedAge {
		t.renewal.Store(nil)
		return
	}
	t.renewal.Store(&renewal{interval: maxAge / passesPerAge, check: check})
}

// Renew gives the key's living entry the times of c, if that has the same kind and write ID, and no
// invalidation of the key's stripe came since noted.
func (t *Tier) Renew(key string, noted stamp.Stamp, c *Copy) {
	t.stamps.Store(noted, func() {
		t.entries.Update(key, func(e segments.Entry) {
			isSame := e.WriteID == c.WriteID && Kind(e.Kind) == c.Kind
			until := min(int64(c.Until), e.L1Until)
			if isSame && isRenewable(e) && until > e.Until.Load() && t.isValidNow(e) {
				e.Until.Store(until)
				e.Asked.Store(int64(c.Asked))
				e.RefreshAt.CompareAndSwap(0, c.refreshAt.Load()) // a reload may have added a refresh window
				t.renewed.Add(1)
			}
		})
	})
}

// isRenewable reports whether L1 keeps an entry for longer than the tier.
func isRenewable(e segments.Entry) bool { return e.L1Until > e.Until.Load() && e.WriteID != [24]byte{} }

// scheduleRenewal follows an entry's first hit. A tier without hits has no passes.
func (t *Tier) scheduleRenewal(e segments.Entry) {
	if r := t.renewal.Load(); r != nil && isRenewable(e) {
		t.renewer.scheduleOnce(r.interval)
	}
}

// renewExpiring is one pass. Entries that were loaded together are due together, and checking them in a burst
// would delay requests. The pass therefore counts them first, and spreads them over most of the interval.
func (t *Tier) renewExpiring() (rest time.Duration) {
	r := t.renewal.Load()
	if r == nil {
		return 0
	}
	began, due := t.Now(), 0
	for range t.walkDue(r, began, func(segments.Entry) { due++ }) {
	}
	if due == 0 {
		return 0
	}
	spread := r.interval / 4 * 3
	pause := min(spread/time.Duration(due/renewalBatch+1), maxRenewalPause)

	var keys []string
	collect := func(e segments.Entry) {
		e.TakeUse()
		keys = append(keys, e.Key())
	}
	next := t.Now()
	for range t.walkDue(r, began, collect) {
		for ; len(keys) >= renewalBatch; keys = keys[renewalBatch:] {
			if r.check(keys[:renewalBatch]) != nil {
				t.renewer.scheduleOnce(r.interval)
				return 0
			}
			next = min(next.Add(pause), began.Add(spread))
			time.Sleep(next.Sub(t.Now()))
		}
	}
	if len(keys) > 0 {
		_ = r.check(keys) // they are read again when they have expired
	}
	return 0
}

// walkDue is a walk that visits the entries which are due in a pass. It schedules another pass for the later ones.
func (t *Tier) walkDue(r *renewal, began Instant, visit func(segments.Entry)) func(yield func() bool) {
	return t.walk(t.renewer, func(e segments.Entry) bool {
		switch left := Instant(e.Until.Load()).Sub(began); {
		case !e.IsUsed() || !isRenewable(e) || left <= 0:
		case left <= 2*r.interval:
			visit(e)
		default:
			t.renewer.scheduleOnce(r.interval)
		}
		return true
	})
}
