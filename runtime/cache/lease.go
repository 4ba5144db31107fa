package cache

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// leaseWait is the wait for another instance's load (step 6). Who has one must stop it.
type leaseWait struct {
	until   time.Time // zero: not begun
	next    time.Duration
	changed <-chan struct{} // nil but while the lease is watched
	unwatch func()          // nil until it is
}

// pause sleeps before the next look at what another holds; again is false when lease-wait is over.
// It lasts lease-poll.min; what is beyond that is cut short, once in a wait, when the lease ends.
func (r *read) pause(w *leaseWait, held l1.Reading) (again bool, err error) {
	poll := r.policy.LeasePoll
	if r.policy.LeaseWait == policy.Off {
		return false, nil
	}
	if w.until.IsZero() {
		w.until, w.next = time.Now().Add(r.policy.LeaseWait), poll.Min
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
				w.changed, w.unwatch = r.l1.Watch(r.key)
			}
			changed = w.changed
		case <-changed:
			w.changed = nil
			return true, nil
		case <-timer.C:
			return true, nil
		case <-r.ctx.Done():
			return false, context.Cause(r.ctx)
		}
	}
}

func (w *leaseWait) stop() {
	if w.unwatch != nil {
		w.unwatch()
	}
}

// endWait counts what a wait came to, if there was one.
func (r *read) endWait(w leaseWait, outcome int) {
	if !r.waited {
		return
	}
	r.counts.leases[outcome].Add(1)
	if !w.until.IsZero() {
		r.observer.Waited(time.Since(w.until) + r.policy.LeaseWait)
	}
}
