// Package stamp counts invalidations, so that a copy made before one is never
// kept after it.
//
// Keys share a fixed number of stripes by a keyed hash; each stripe has a
// counter. A reader notes the counter before it reads what the copy is made
// from, and stores the copy only through Store, which compares and stores in
// one critical section that every bump of the stripe also enters (invariant
// I3). Two keys of one stripe cost each other a dropped copy, never a wrong
// one.
package stamp

import (
	"cmp"
	"hash/maphash"
	"sync"
	"sync/atomic"
)

// Stripes is how many counters a table has.
const Stripes = 4096

// Stamp is the state of a key's stripe at one moment. The zero Stamp is older
// than any that Note returns.
type Stamp struct {
	stripe uint32
	count  uint64
}

// Before reports whether s was noted before an invalidation that t has seen.
// Both must be of one key.
func (s Stamp) Before(t Stamp) bool { return s.count < t.count }

// Stripe is the number of the key's stripe, below Stripes.
func (s Stamp) Stripe() int { return int(s.stripe) }

// Table is one namespace's stamps in this process. Its stripes take 64 KiB, so they are
// allocated when they are first needed.
type Table struct {
	seed      maphash.Seed
	allocated atomic.Pointer[[Stripes]stripe]
	// beforeOutdate has the count that each stripe had before Outdate, or 0 if it was bumped since.
	// Each element is guarded by its stripe's lock.
	beforeOutdate atomic.Pointer[[Stripes]uint64]

	mu      sync.Mutex // held to allocate
	initial Time       // guarded by mu; the count of every stripe until then
}

type stripe struct {
	mu    sync.Mutex
	count atomic.Uint64 // written under mu, read without
}

// NewTable starts every counter at one.
func NewTable() *Table {
	return &Table{seed: maphash.MakeSeed(), initial: 1}
}

func (t *Table) stripes() *[Stripes]stripe {
	if s := t.allocated.Load(); s != nil {
		return s
	}
	return t.allocate()
}

func (t *Table) allocate() *[Stripes]stripe {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.allocated.Load() == nil {
		s := new([Stripes]stripe)
		for i := range s {
			s[i].count.Store(uint64(t.initial))
		}
		t.allocated.Store(s)
	}
	return t.allocated.Load()
}

// bumpUnallocated bumps the stripes that do not exist yet, or returns false if they do. A Guard
// that watches one of them later must still see the bump (I22).
func (t *Table) bumpUnallocated() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.initial = tick()
	return t.allocated.Load() == nil
}

// Note returns the key's stamp as it is now.
func (t *Table) Note(key string) Stamp {
	i := uint32(maphash.String(t.seed, key) % Stripes)
	return Stamp{stripe: i, count: t.stripes()[i].count.Load()}
}

// Bump makes every stamp noted for the key so far outdated. When it returns, no
// Store under such a stamp is under way or will happen.
func (t *Table) Bump(key string) { t.bump(maphash.String(t.seed, key) % Stripes) }

// BumpAll bumps every stripe.
func (t *Table) BumpAll() {
	if t.bumpUnallocated() {
		return
	}
	for i := range uint64(Stripes) {
		t.bump(i)
	}
}

func (t *Table) bump(i uint64) {
	s := &t.stripes()[i]
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count.Store(uint64(tick()))
	if before := t.beforeOutdate.Load(); before != nil {
		before[i] = 0
	}
}

// Outdate is BumpAll for an invalidation that concerns only some keys, whose stripes are unknown.
func (t *Table) Outdate() {
	if t.bumpUnallocated() {
		return
	}
	if t.beforeOutdate.Load() == nil {
		t.beforeOutdate.CompareAndSwap(nil, new([Stripes]uint64))
	}
	before := t.beforeOutdate.Load()
	for i := range Stripes {
		s := &t.stripes()[i]
		s.mu.Lock()
		before[i] = cmp.Or(before[i], s.count.Load())
		s.count.Store(uint64(tick()))
		s.mu.Unlock()
	}
}

// LastBump is like Note, but ignores Outdate. The result is only for comparisons with Before.
func (t *Table) LastBump(key string) Stamp {
	last := t.Note(key)
	if before := t.beforeOutdate.Load(); before != nil {
		s := &t.stripes()[last.stripe]
		s.mu.Lock()
		defer s.mu.Unlock()
		last.count = cmp.Or(before[last.stripe], s.count.Load())
	}
	return last
}

// Store runs store if no bump has come since noted, holding off bumps until it
// returns, and reports whether it ran. store must not block or call the table.
func (t *Table) Store(noted Stamp, store func()) bool {
	s := &t.stripes()[noted.stripe]
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count.Load() != noted.count {
		return false
	}
	store()
	return true
}
