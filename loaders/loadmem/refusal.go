package loadmem

// This file decides whose wait ends without memory, and which holder is ended to make room (rule 5 of arbiter.go).

import (
	"cmp"
	"time"

	"github.com/cocache/cocache/loaders/sched"
)

const (
	// refusalInterval is how often the late loads of waiting loaders are refused.
	refusalInterval = 100 * time.Millisecond
	// tinyLoad is enough for an instance of a small module.
	tinyLoad = 2 << 20
)

// refuse fails a request. The caller holds mu, and drops the waiter if it is queued.
func (b *Budget) refuse(w *waiter) {
	w.err = b.ceiling.Err
	b.warn()
}

// expire refuses the waiters that have waited for too long. A hopeless one gets a moment, in which the host may close modules.
func (r *round) expire() {
	now := time.Now()
	var ended []*Holder
	for _, w := range r.waiters {
		waited := now.Sub(w.since)
		switch isLate := waited >= maxWait || r.isHopeless(w) && (waited >= patience || w.wanted() > r.ceiling.Bytes); {
		case isLate && w.holder.requests != nil:
			r.refuse(w)
		case isLate || w.holder.Err() != nil:
			ended = append(ended, w.holder)
		}
	}
	for _, h := range ended {
		r.end(h)
	}
	r.dropWaiters(func(w *waiter) bool { return w.err != nil })
}

// refuseLate ends the loads of waiting loaders that have outlasted their leases, or are about to time out. A timeout
// would count as the loader's fault.
func (r *round) refuseLate() {
	if time.Since(r.refused) < refusalInterval {
		return
	}
	r.refused = time.Now()
	accounts, err := map[*sched.Account]bool{}, r.ceiling.Err
	for _, w := range r.waiters {
		if w.holder.requests != nil {
			continue
		}
		_, waited := w.holder.waits.read()
		if account := w.holder.options.Account; waited >= refusalInterval && !accounts[account] {
			accounts[account] = true
			r.actions = append(r.actions, func() { sched.RefuseLate(account, 2*refusalInterval, err) })
		}
	}
}

// makeRoom frees holders until a shortfall is covered.
func (r *round) makeRoom(shortfall int64) {
	for freed := r.freeing + r.brief; freed < shortfall; {
		victim := r.largest()
		if victim == nil || r.reprieve(victim) {
			return
		}
		areAllSmall := r.owned[victim.owner] <= smallLoad && r.excess() < r.ceiling.Reserve/4
		if oldest := r.oldestWorker(); areAllSmall && oldest != nil {
			victim, oldest.yields = oldest, true
			r.actions = append(r.actions, oldest.options.Yield)
		} else {
			r.end(victim)
		}
		r.owned[victim.owner] -= victim.size.total()
		freed += victim.size.total()
	}
}

// reprieve reports whether to spare a holder because it is the leader. The host may yet close modules for it, so it gets
// one period of patience. Only memory that is really taken rules that out, and not a reservation or an estimate.
func (r *round) reprieve(h *Holder) bool {
	if h != r.leader.holder {
		return false
	}
	r.leader.spared = cmp.Or(r.leader.spared, time.Now())
	taken, most := r.outside()+r.held.Mapped+r.usage.Runtime, r.ceiling.Bytes
	if h.waits.isRunning() { // it takes no more
		most += r.ceiling.Reserve / 4
	}
	_, waited := h.waits.read()
	return max(waited, time.Since(r.leader.spared)) < patience && taken <= most
}

// largest returns the holder to end, or nil. Of an owner's holders, the leader goes last. A small load that is running
// goes after all others, because it may need nothing more. So does a tiny one that waits, whose end would free little.
func (r *round) largest() (victim *Holder) {
	rank := func(h *Holder) int64 {
		if h == r.leader.holder {
			return 0
		}
		return h.size.total()
	}
	owned := func(h *Holder) int64 {
		owned := r.owned[h.owner]
		if owned <= tinyLoad || owned <= smallLoad && !h.waits.isRunning() {
			return owned - smallLoad
		}
		return owned
	}
	for h := range r.holders {
		if h.isLeaving() || h.options.End == nil || h.size == (Size{}) {
			continue
		}
		if victim == nil || cmp.Or(cmp.Compare(owned(h), owned(victim)), cmp.Compare(rank(h), rank(victim))) > 0 {
			victim = h
		}
	}
	return victim
}

// oldestWorker returns the running holder whose turn is over, or nil.
func (r *round) oldestWorker() (oldest *Holder) {
	for h := range r.holders {
		canYield := h.options.Yield != nil && !h.yields && h.isActive() && !h.waits.isRunning()
		if canYield && (oldest == nil || h.added < oldest.added) {
			oldest = h
		}
	}
	return oldest
}

func (r *round) end(h *Holder) {
	err := r.ceiling.Err
	if h.ended.CompareAndSwap(nil, &err) {
		r.warn()
		if end := h.options.End; end != nil {
			r.wg.Go(func() { end(err) })
		}
	}
	r.dropWaiters(func(w *waiter) bool { return w.holder == h })
}

// warn reports the tenant that holds the most, unless that was done lately. It requires mu.
func (b *Budget) warn() {
	if !b.warning.Due() {
		return
	}
	tenants := map[string]int64{}
	for _, w := range b.waiters {
		if w.size.total() > b.threshold() { // such a request explains a failure, although its holder has little
			tenants[w.holder.owner.tenant] += w.size.total()
		}
	}
	var largest string
	for h := range b.holders {
		if o := h.owner; o.shared == nil {
			tenants[o.tenant] += h.size.total()
			if tenants[o.tenant] >= tenants[largest] {
				largest = o.tenant
			}
		}
	}
	bytes, warn := tenants[largest], b.ceiling.Warn
	b.warnings = append(b.warnings, func() { warn(largest, bytes) })
}
