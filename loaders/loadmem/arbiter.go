package loadmem

// This file decides who may grow near the ceiling:
//
//  1. Anybody may grow up to the threshold, which is the ceiling without its reserve. Large holders leave a margin below it.
//  2. One instance or process at a time, the leader, may use the reserve. It can therefore finish, although all others wait.
//  3. An owner within its share may use a fifth of the reserve at once, and all of it when it has waited for long. The
//     share is an equal part of what the busy owners hold, or of the room below the threshold if that is less.
//  4. Memory that becomes free goes to the owner that holds the least.
//  5. A holder of the owner that holds the most is ended if the ceiling is exceeded, if an owner lacks its share even in
//     the reserve, or if the leader lacks more than the running holders could free. If all hold little,
//     workers take turns instead. The leader itself first gets a moment to wait.
//  6. A waiting request takes memory too. If that reaches into the reserve, only a few of each owner above its share wait.

import (
	"cmp"
	"slices"
	"time"
)

const (
	// patience is how long an owner within its share waits for others to finish, before it takes memory from them. It is
	// also how long a leader may go without growing, because it may be waiting for a load that needs memory too.
	patience = time.Second
	// smallLoad is enough for a worker with a small script. Loaders' share is never less.
	smallLoad = 16 << 20
)

// leader is the holder that may use the reserve, until its calls have ended.
type leader struct {
	holder *Holder   // may be nil
	period int64     // holder.periods
	size   int64     // of the holder, when it was chosen
	spared time.Time // see round.reprieve
}

func (h *Holder) mayLead() bool { return h.requests == nil && h.isActive() && !h.blocked.Load() }

// isLeader requires mu.
func (b *Budget) isLeader(h *Holder) bool {
	return b.leader.holder == h && h.mayLead() && h.periods.Load() == b.leader.period
}

// hasRoom reports whether a holder may grow without regard to other holders. It requires mu.
func (b *Budget) hasRoom(h *Holder, size Size) bool {
	if b.isLeader(h) {
		return b.fits(size, b.ceiling.Bytes)
	}
	return b.ceiling.Bytes == 0 || len(b.waiters) == 0 && b.fits(size, b.commonLimit()) && b.leavesMargin(h, size, 0)
}

// isLarge reports whether Ceiling.Margin applies to a holder's growth. It requires budget.mu.
func (h *Holder) isLarge(size Size) bool {
	return h.requests == nil && h.size.total()+size.total() > smallLoad
}

// leavesMargin reports whether a growth takes at most extra bytes of the margin. It requires mu.
func (b *Budget) leavesMargin(h *Holder, size Size, extra int64) bool {
	return !h.isLarge(size) || b.ceiling.Margin == 0 || b.fixed()+b.held.total()+size.total() <= b.threshold()-b.ceiling.Margin+extra
}

func (b *Budget) fits(size Size, limit int64) bool { return b.usedWith(size) <= limit }

// owner is a tenant, or a shared holder.
type owner struct {
	tenant string
	shared *Holder
}

// isWithinShare reports whether a waiter's owner would be within its share of the last round. A request counts for less
// than it takes, so the share of requests has no minimum. Instead, an owner's first body is within it if the reserve
// could hold that. It requires mu.
func (b *Budget) isWithinShare(w *waiter) bool {
	h, size := w.holder, w.size.total()
	if h.requests == nil {
		return b.owned[h.owner]+size <= max(b.share, smallLoad)
	}
	return b.owned[h.owner]+size <= b.share || h.size.total() <= freeBytes/2 && size <= b.ceiling.Reserve
}

// round is one pass over the waiters, with mu held.
type round struct {
	*Budget
	freeing int64 // will become free without ending a further call
	running int64 // belongs to busy holders that do not wait for memory
	brief   int64 // belongs to running holders that cannot be ended, and is not part of running
	actions []func()
}

// decide serves the waiters. It requires mu, and returns what the caller must do, in order, after unlocking.
func (b *Budget) decide() []func() {
	level := Ample
	r := &round{Budget: b}
	b.owned, b.share = nil, 0
	if b.ceiling.Bytes > 0 && (len(b.waiters) > 0 || b.used() > b.commonLimit()) {
		r.expire()
		r.breakDeadlock()
		r.refuseLate()
		r.survey()
		r.appoint()
		r.makeRoom(r.serve())
		if b.excess() > 0 {
			level = Exhausted
		} else if b.shortage() > 0 {
			level = Short
		}
	}
	b.level.Store(int32(level))
	b.isBlocked = len(b.waiters) > 0 || level == Exhausted
	for h := range b.processes {
		// A shared worker would otherwise take a step in each round. An idle one must run in order to close.
		if level == Exhausted && h.options.Shared && h.isBusy() && time.Since(h.stoppedAt) < patience {
			continue
		}
		// A process that was ended stays paused until it is gone.
		if paused := h.waits.isRunning(); (paused != h.paused || !h.stoppedAt.IsZero()) && h.Err() == nil {
			h.paused, h.stoppedAt = paused, time.Time{}
			r.actions = append(r.actions, func() { h.options.Pause(paused) })
		}
	}
	actions := append(r.actions, b.warnings...)
	b.warnings = nil
	return actions
}

// isHopeless reports whether a waiter wants more than it could have alone.
func (r *round) isHopeless(w *waiter) bool { return r.fixed()+w.wanted() > r.ceiling.Bytes }

func (r *round) survey() {
	r.owned = map[owner]int64{}
	r.freeing = r.reclaimable()
	var total int64
	for h := range r.holders {
		size, waits := h.size.total(), h.waits.isRunning()
		switch {
		case h.options.Plugin, h.requests != nil && size <= freeBytes && !waits:
			continue
		case h.isLeaving():
			r.freeing += size
			continue
		case h.requests != nil, waits:
		case h.options.End == nil:
			r.brief += size
		case !h.blocked.Load():
			r.running += size
		}
		r.owned[h.owner] += size
		total += size
	}
	r.share = max(min(total, r.threshold()-r.fixed()), 0) / int64(max(len(r.owned), 1))
	if r.shortage() <= 0 {
		return
	}
	for h := range r.holders {
		if h.requests != nil && r.owned[h.owner] >= r.share {
			h.requests.setPeak(0)
		}
	}
}

// appoint chooses the largest holder that is growing, because it is probably the closest to its end. One whose request
// needs another holder to finish comes last.
func (r *round) appoint() {
	isGrowing := func(h *Holder) bool { return h.mayLead() && (h.waits.isRunning() || time.Since(h.grew) < patience) }
	if h := r.leader.holder; h != nil && r.isLeader(h) && isGrowing(h) {
		return
	}
	asked := map[*Holder]Size{}
	for _, w := range r.waiters {
		asked[w.holder] = w.size
	}
	r.leader = leader{}
	var best int64
	for h := range r.holders {
		rank := h.size.total() + asked[h].total()
		if r.fits(asked[h], r.ceiling.Bytes+r.freeing) {
			rank += r.ceiling.Bytes
		}
		if rank > best && isGrowing(h) {
			best = rank
			r.leader = leader{holder: h, period: h.periods.Load(), size: h.size.total()}
		}
	}
}

// sortWaiters applies rule 4. A greedy owner often holds nothing, because its holders have just been ended. Its other
// waiting loads therefore count too, but for no more than one small load.
func (r *round) sortWaiters() {
	waiting := map[owner]int64{}
	for _, w := range r.waiters {
		if w.holder.requests == nil {
			waiting[w.holder.owner] += w.size.total()
		}
	}
	for _, w := range r.waiters {
		o := w.holder.owner
		w.rank = r.owned[o] + max(w.size.total(), min(waiting[o], smallLoad))
	}
	slices.SortStableFunc(r.waiters, func(x, y *waiter) int { return cmp.Compare(x.rank, y.rank) })
}

// serve grants what fits. It returns by how much the ceiling is too low for those that must not wait any longer.
func (r *round) serve() (shortfall int64) {
	r.sortWaiters()
	ceiling, now := r.ceiling.Bytes, time.Now()
	shortfall = r.excess()
	isOvertaking := false // an earlier waiter has got nothing
	seen := map[*Holder]int{}
	for _, w := range r.waiters {
		h, waited := w.holder, now.Sub(w.since)
		seen[h]++
		if h.requests == nil {
			_, waited = h.waits.read()
		}
		if waited >= patience {
			r.warn()
		}
		var limit int64
		switch isWithinShare := r.isWithinShare(w); {
		case r.isHopeless(w):
			continue
		case w.isNew && !isWithinShare && r.isOverrun() && seen[h] > fewWaiters:
			r.refuse(w)
			continue
		case isWithinShare && waited >= patience:
			limit = ceiling
			shortfall = max(shortfall, r.usedWith(w.size)-ceiling)
		case h == r.leader.holder:
			limit = ceiling
			shortfall = max(shortfall, r.usedWith(w.size)-ceiling-r.running)
		case isWithinShare:
			if extra := r.ceiling.Reserve/5 + r.leaderGrowth(); r.leavesMargin(h, w.size, extra) {
				limit = min(r.commonLimit()+extra, ceiling)
			}
		case !r.leavesMargin(h, w.size, 0):
			continue // smaller holders may pass it
		case !isOvertaking:
			limit = r.commonLimit()
		}
		if !r.fits(w.size, limit) {
			isOvertaking = true
		} else if r.fitsRequest(w, limit) {
			r.grant(w)
		}
	}
	r.dropWaiters(func(w *waiter) bool { return w.granted || w.err != nil })
	return shortfall
}

func (r *round) leaderGrowth() int64 {
	if h := r.leader.holder; h != nil {
		return max(h.size.total()-r.leader.size, 0)
	}
	return 0
}

func (r *round) grant(w *waiter) {
	h := w.holder
	w.granted = true
	r.owned[h.owner] += w.size.total()
	if h.requests != nil {
		h.requests.grant(w)
		return
	}
	h.add(w.size) // a process keeps this until its next measurement
	h.allowed, h.grew = h.size.Mapped, time.Now()
	r.running += h.size.total()
}
