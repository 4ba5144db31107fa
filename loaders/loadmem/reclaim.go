package loadmem

// This file adds up the memory, and frees what no running work needs.

import (
	"cmp"
	"slices"
)

// Host is the memory of this process that no holder has. Its methods are called without any lock held, and may overlap.
type Host interface {
	// Measure must be quick. reserved is what the holders in this process have asked for, whether or not they use it yet.
	Measure(reserved Size) Usage
	// Fit evicts cached values and limits garbage, until the Go runtime needs at most room bytes beside the holders'
	// heap. If isUrgent is set, it returns what is free to the system at once.
	Fit(room, holdersHeap int64, isUrgent bool)
}

// Usage is a measurement of the Host, in bytes.
type Usage struct {
	// Outside is the resident memory that belongs neither to the Go runtime nor to a holder, such as compiled code.
	Outside int64
	// Runtime is all that the Go runtime has taken from the system, also for holders and for garbage.
	Runtime int64
	// Needed is what the Go runtime would have after a collection, without the holders' heap.
	Needed int64
	// Evictable is the part of Needed that Fit can free.
	Evictable int64
}

// The methods up to earlyShortage require mu.

func (b *Budget) threshold() int64 { return b.ceiling.Bytes - b.ceiling.Reserve }

func (b *Budget) used() int64 { return b.usedWith(Size{}) }

// outside is what belongs neither to the Go runtime nor to the holders in held.
func (b *Budget) outside() int64 { return b.usage.Outside + b.inPlugins }

// excess is by how much the ceiling is exceeded. It may be negative.
func (b *Budget) excess() int64 { return b.used() - b.ceiling.Bytes }

// usedWith returns the whole after a growth. The heap can reuse the pages of its garbage.
func (b *Budget) usedWith(growth Size) int64 {
	heap := Size{Heap: b.held.Heap + growth.Heap}.total()
	return b.outside() + b.held.Mapped + growth.Mapped + max(b.usage.Runtime, b.usage.Needed+heap)
}

// fixed is what remains without any holder, once the host has given all that it can.
func (b *Budget) fixed() int64 {
	return b.outside() + b.usage.Needed - b.usage.Evictable
}

// reclaimable is the part of used that the host can give.
func (b *Budget) reclaimable() int64 { return b.used() - b.fixed() - b.held.total() }

// credit is the part of reclaimable that work may take before the host has given it. Little of what seems to be garbage
// counts, because only a collection shows whether it is.
func (b *Budget) credit() int64 {
	return min(b.reclaimable(), b.usage.Evictable+b.ceiling.Reserve/8)
}

// commonLimit is the use up to which anybody may grow.
func (b *Budget) commonLimit() int64 { return b.threshold() + min(b.credit(), b.ceiling.Reserve/2) }

// wantedWithin is what the waiters ask for, without each that needs more than room for itself.
func (b *Budget) wantedWithin(room int64) (bytes int64) {
	for _, w := range b.waiters {
		if w.wanted() <= room {
			bytes += w.size.total()
		}
	}
	return bytes
}

// shortage is by how much the holders and their waiters exceed the threshold, whatever the host gives. It is negative
// if there is room.
func (b *Budget) shortage() int64 {
	return b.fixed() + b.held.total() + b.wantedWithin(b.ceiling.Bytes) - b.threshold()
}

// earlyShortage is positive a little before work has to wait.
func (b *Budget) earlyShortage() int64 { return b.shortage() + b.ceiling.Reserve/2 }

// Shortage returns the bytes that the host should free by other means than Fit, such as by closing compiled modules.
// It is negative if there is room.
func (b *Budget) Shortage() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.earlyShortage()
}

// reclaim does the work that may take long.
func (b *Budget) reclaim() {
	b.closeIdle()
	b.mu.Lock()
	host, heap := b.ceiling.Host, Size{Heap: b.held.Heap}.total()
	wanted := b.wantedWithin(b.ceiling.Bytes - b.fixed()) // no eviction helps a hopeless waiter
	room := b.threshold() - b.outside() - b.held.total() - wanted
	isUrgent := b.shortage() > 0 || b.used()+wanted > min(b.commonLimit(), b.threshold()+b.ceiling.Reserve/4)
	b.mu.Unlock()
	if host != nil {
		host.Fit(room, heap, isUrgent)
	}
}

// closeIdle closes idle holders, least recently used first, until the limit holds and there is no shortage. One that was
// used a moment ago will probably be needed again at once, so it is spared unless other work is waiting for its memory.
func (b *Budget) closeIdle() {
	type candidate struct {
		*Holder
		lastUsed int64
		size     int64
	}
	var candidates []candidate
	b.mu.Lock()
	unwanted, recent := b.held.Mapped-b.limit, b.recent[0]
	var pressing int64 // the part of unwanted for which recently used holders close too
	if b.isStrict {
		pressing = unwanted
	}
	if b.ceiling.Bytes > 0 {
		unwanted = max(unwanted, b.earlyShortage())
	}
	if b.isBlocked {
		shortage := b.shortage()
		if slices.ContainsFunc(b.waiters, func(w *waiter) bool { return w.holder.isLarge(w.size) }) {
			shortage += b.ceiling.Margin
		}
		pressing = max(pressing, shortage)
	}
	if unwanted > 0 {
		for h := range b.holders {
			if used := h.lastUsed.Load(); h.options.Reclaim != nil && (pressing > 0 || used <= recent) {
				candidates = append(candidates, candidate{h, used, h.size.total()})
			}
		}
	}
	b.mu.Unlock()
	slices.SortFunc(candidates, func(x, y candidate) int { return cmp.Compare(x.lastUsed, y.lastUsed) })
	var freed int64
	for _, c := range candidates {
		if freed >= unwanted || c.lastUsed > recent && freed >= pressing {
			break
		}
		if c.options.Reclaim() {
			freed += c.size
		}
	}
}
