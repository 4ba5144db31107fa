package loadmem

// This file decides who may grow near the ceiling:
//
//  1. Anybody may grow up to the threshold, which is four fifths of the ceiling. The last fifth is the reserve.
//  2. One holder at a time, the leader, may use the reserve. It can therefore finish, although all others wait.
//  3. A tenant within its equal share may use a fifth of the reserve at once, and all of it when it has waited for long.
//  4. Memory that becomes free goes to the tenant that holds the least.
//  5. A holder of the tenant that holds the most is ended if the ceiling is exceeded, if a tenant lacks its share even in
//     the reserve, or if the leader lacks more than the running holders could free.

import (
	"cmp"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/sched"
	"github.com/cocache/cocache/internal/wait"
)

const (
	// patience is how long a tenant within its share waits for others to finish, before it takes memory from them. It is
	// also how long a leader may go without growing, because it may be waiting for a load that needs memory too.
	patience = time.Second
	// loanStep is the unit of borrowing, which may evict cached values each time.
	loanStep = 16 << 20
	// unbackedStep is the unit in which the unbacked part of the ceiling is borrowed, if that is large.
	unbackedStep = 128 << 20
	// smallLoad is enough for a worker with a small script. A ceiling that has fallen below the budget does not reduce
	// a share to less than that.
	smallLoad = 16 << 20
	// Unmeasured allows for what processes allocate between two measurements on a busy machine.
	Unmeasured = 32 << 20
	// calmTime is how long a loan, and the collector's faster pace, outlast their cause.
	calmTime = 10 * time.Second
	// refusalInterval is how often the late loads of waiting loaders are refused.
	refusalInterval = 100 * time.Millisecond
)

// CeilingFor returns the lowest ceiling under which holders can have so many bytes without waiting.
func CeilingFor(threshold int64) int64 { return (threshold + 3) / 4 * 5 }

func (b *Budget) threshold() int64 { return b.ceiling.Bytes / 5 * 4 }

// hardLimit is the ceiling as far as the rest of the process has made room for it.
func (b *Budget) hardLimit() int64 { return b.ceiling.Bytes - b.ceiling.Unbacked + b.borrowed }

// commonLimit is the threshold as far as the rest of the process has made room for it.
func (b *Budget) commonLimit() int64 { return min(b.threshold(), b.hardLimit()) }

// limitWithoutLoan is what holders may have before a loan is needed.
func (b *Budget) limitWithoutLoan() int64 {
	return min(b.threshold(), b.ceiling.Bytes-b.ceiling.Unbacked)
}

// lendableFor is the most that can be borrowed for a holder's sake.
func (b *Budget) lendableFor(h *Holder) int64 {
	c, o := &b.ceiling, &h.options
	if c.Extra > 0 && !o.Shared && (o.Stored || !c.IsTenant(sched.TenantOf(o.Account))) {
		return c.Lendable + c.Extra
	}
	return c.Lendable
}

// leader is the holder that may use the reserve, until its calls have ended.
type leader struct {
	holder *Holder // may be nil
	period int64   // holder.periods
	size   int64   // of the holder, when it was chosen
}

// isLeader requires mu.
func (b *Budget) isLeader(h *Holder) bool {
	return b.leader.holder == h && h.isBusy() && h.periods.Load() == b.leader.period && !h.blocked.Load() && h.Err() == nil
}

// hasRoom reports whether a holder may grow without regard to other holders. It requires mu.
func (b *Budget) hasRoom(h *Holder, size Size) bool {
	if b.isLeader(h) {
		return b.fits(size, b.hardLimit())
	}
	return b.ceiling.Bytes == 0 || len(b.waiters) == 0 && b.fits(size, b.commonLimit())
}

func (b *Budget) fits(size Size, limit int64) bool { return b.usedWith(size) <= limit }

// usedWith lets the heap reuse its free pages.
func (b *Budget) usedWith(size Size) int64 {
	return Size{b.held.Mapped + size.Mapped, max(b.heapPeak, b.held.Heap+size.Heap)}.total()
}

// owner is a tenant, or a shared holder.
type owner struct {
	tenant string
	shared *Holder
}

func (h *Holder) owner() owner {
	if h.options.Shared {
		return owner{shared: h}
	}
	return owner{tenant: sched.TenantOf(h.options.Account)}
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
	isShort := len(b.waiters) > 0 || b.ceiling.Bytes > 0 && b.used()+Unmeasured > b.limitWithoutLoan()
	r := &round{Budget: b}
	b.owned, b.share = nil, 0
	if isShort {
		r.expire()
		r.refuseLate()
		r.survey()
		r.appoint()
		r.borrow()
		r.makeRoom(r.serve())
	}
	if b.needed <= b.borrowed {
		b.settled = b.hardLimit()
	}
	for h := range b.processes {
		// A process that was ended stays paused until it is gone.
		if paused := h.waits.isRunning(); paused != h.paused && h.Err() == nil {
			h.paused = paused
			r.actions = append(r.actions, func() { h.options.Pause(paused) })
		}
	}
	return r.actions
}

// expire ends the holders that have waited for too long, or that want more than they could have alone.
func (r *round) expire() {
	now := time.Now()
	for _, w := range slices.Clone(r.waiters) {
		isHopeless := w.wanted() > r.ceiling.Bytes-r.ceiling.Unbacked+r.lendableFor(w.holder)
		if isHopeless || !now.Before(w.deadline) || w.holder.Err() != nil {
			r.end(w.holder)
		}
	}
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
		_, waited := w.holder.waits.read()
		if account := w.holder.options.Account; waited >= refusalInterval && !accounts[account] {
			accounts[account] = true
			r.actions = append(r.actions, func() { sched.RefuseLate(account, 2*refusalInterval, err) })
		}
	}
}

// wanted is the holder's size once the request is granted.
func (w *waiter) wanted() int64 { return w.holder.size.total() + w.size.total() }

func (r *round) survey() {
	r.owned = map[owner]int64{}
	r.freeing = r.garbage()
	for h := range r.holders {
		size := h.size.total()
		if !h.isBusy() || h.Err() != nil {
			r.freeing += size
			continue
		}
		r.owned[h.owner()] += size
		if h.options.End == nil && !h.waits.isRunning() {
			r.brief += size
		} else if !h.waits.isRunning() && !h.blocked.Load() {
			r.running += size
		}
	}
	tenants := 0
	for o := range r.owned {
		if o.shared == nil {
			tenants++
		}
	}
	sharers := int64(max(tenants, 1))
	r.share = max(r.threshold()/sharers, min(r.limit/sharers, smallLoad))
}

// appoint chooses the largest holder that is growing, because it is probably the closest to its end. One whose request
// needs another holder to finish comes last.
func (r *round) appoint() {
	isGrowing := func(h *Holder) bool {
		return h.isBusy() && h.Err() == nil && !h.blocked.Load() && (h.waits.isRunning() || time.Since(h.grew) < patience)
	}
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
			rank += r.ceiling.Bytes + r.ceiling.Lendable + r.ceiling.Extra
		}
		if rank > best && isGrowing(h) {
			best = rank
			r.leader = leader{holder: h, period: h.periods.Load(), size: h.size.total()}
		}
	}
}

// borrow asks for the reserve if busy holders need it. It adds what the largest holder needs beyond the threshold, so
// that the others keep the reserve. A leader that has waited for long counts together with the largest running holder,
// which may be reading the leader's namespace.
func (r *round) borrow() {
	var largestRunning, unmeasured, needed int64
	for h := range r.holders {
		needed = max(needed, r.loanFor(h, h.size.total()))
		if h.isBusy() && !h.waits.isRunning() && h.Err() == nil {
			largestRunning = max(largestRunning, h.size.total())
		}
		if h.options.Measure != nil && h.isBusy() {
			unmeasured = min(Unmeasured, r.threshold()/4)
		}
	}
	busy := r.used() - r.freeing + unmeasured
	if unmeasured > 0 && busy > r.ceiling.Bytes {
		// Processes take a part of the reserve before they are paused, and the leader must not lack that.
		needed = max(needed, min(r.ceiling.Unbacked+unmeasured, r.ceiling.Lendable-2*Unmeasured))
	}
	for _, w := range r.waiters {
		busy += w.size.total()
		if w.holder == r.leader.holder {
			size := w.wanted()
			if _, waited := w.holder.waits.read(); waited >= patience {
				size += largestRunning
			}
			needed = max(needed, r.loanFor(w.holder, size))
		}
	}
	if busy <= r.limitWithoutLoan() {
		needed = 0
	} else if unused := r.threshold() - busy; unused > 0 {
		needed -= unused / unbackedStep * unbackedStep
	}
	if needed >= r.needed || time.Since(r.neededAt) >= calmTime {
		r.needed, r.neededAt = needed, time.Now()
	}
	if r.needed != r.borrowed {
		wait.Notify(r.tidy)
	}
}

// loanFor returns the loan under which a holder can have a size, and still leave the reserve.
func (r *round) loanFor(h *Holder, size int64) int64 {
	if size <= r.threshold() {
		return r.ceiling.Unbacked
	}
	steps := (size - r.threshold() + loanStep - 1) / loanStep
	return min(r.ceiling.Unbacked+steps*loanStep, r.lendableFor(h))
}

// serve grants what fits. It returns by how much the ceiling is too low for those that must not wait any longer.
func (r *round) serve() (shortfall int64) {
	ownedWith := func(w *waiter) int64 { return r.owned[w.holder.owner()] + w.size.total() }
	slices.SortStableFunc(r.waiters, func(x, y *waiter) int { return cmp.Compare(ownedWith(x), ownedWith(y)) })
	ceiling := r.hardLimit()
	// Waiters can wait for a loan. Memory that is in use already may anticipate only a third of it, unless the loan
	// replaces room that the holders had before.
	pending := max(r.needed-r.borrowed, 0)
	shortfall = r.used() - max(ceiling+pending/3, min(ceiling+pending, r.settled))
	isOvertaking := false // an earlier waiter has got nothing
	for _, w := range r.waiters {
		h := w.holder
		_, waited := h.waits.read()
		if waited >= patience {
			r.warn()
		}
		var limit int64
		switch isWithinShare := ownedWith(w) <= r.share; {
		case isWithinShare && waited >= patience:
			limit = ceiling
			shortfall = max(shortfall, r.usedWith(w.size)-ceiling-pending)
		case h == r.leader.holder:
			limit = ceiling
			shortfall = max(shortfall, r.usedWith(w.size)-ceiling-pending-r.running)
		case isWithinShare:
			limit = min(r.threshold()+(r.ceiling.Bytes-r.threshold())/5+r.leaderGrowth(), ceiling)
		case !isOvertaking:
			limit = r.commonLimit()
		}
		if r.fits(w.size, limit) {
			r.grant(w)
		} else {
			isOvertaking = true
		}
	}
	r.dropWaiters(func(w *waiter) bool { return w.granted })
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
	h.add(w.size) // a process keeps this until its next measurement
	h.allowed, h.grew = h.size.Mapped, time.Now()
	r.owned[h.owner()] += w.size.total()
	r.running += h.size.total()
}

// makeRoom ends holders until a shortfall is covered. Of a tenant's holders, the leader goes last.
func (r *round) makeRoom(shortfall int64) {
	shortfall -= r.freeing + r.brief
	rank := func(h *Holder) int64 {
		if h == r.leader.holder {
			return 0
		}
		return h.size.total()
	}
	for shortfall > 0 {
		var victim *Holder
		for h := range r.holders {
			if !h.isBusy() || h.Err() != nil || h.options.End == nil || h.size == (Size{}) {
				continue
			}
			if victim == nil || cmp.Or(cmp.Compare(r.owned[h.owner()], r.owned[victim.owner()]), cmp.Compare(rank(h), rank(victim))) > 0 {
				victim = h
			}
		}
		if victim == nil {
			return
		}
		r.end(victim)
		r.owned[victim.owner()] -= victim.size.total()
		shortfall -= victim.size.total()
	}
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

// warn reports the tenant that holds the most, unless that was done lately.
func (r *round) warn() {
	if !r.warning.Due() {
		return
	}
	tenants := map[string]int64{}
	var largest string
	asked := map[*Holder]int64{}
	for _, w := range r.waiters {
		if w.size.total() > r.threshold() { // such a request explains a failure, although its holder has little
			asked[w.holder] = w.size.total()
		}
	}
	for h := range r.holders {
		if o := h.owner(); o.shared == nil {
			tenants[o.tenant] += h.size.total() + asked[h]
			if tenants[o.tenant] >= tenants[largest] {
				largest = o.tenant
			}
		}
	}
	warn := r.ceiling.Warn
	r.wg.Go(func() { warn(largest, tenants[largest]) })
}
