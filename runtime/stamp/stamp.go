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

// groupSize is how many stripes are allocated together.
const groupSize = 32

// Table is one namespace's stamps in this process. All stripes take 64 KiB, so each group of them
// is allocated when one of its keys is first used.
type Table struct {
	id      uint64 // unique in the process
	retired atomic.Bool

	seed   maphash.Seed
	groups [Stripes / groupSize]atomic.Pointer[[groupSize]stripe]
	// beforeOutdate has the count that each stripe had before Outdate, or 0 if it was bumped since.
	// Each element is guarded by its stripe's lock.
	beforeOutdate atomic.Pointer[[Stripes]uint64]

	mu      sync.Mutex // held to allocate a group
	initial Time       // guarded by mu; the count of every stripe that is not allocated
}

type stripe struct {
	mu    sync.Mutex
	count atomic.Uint64 // written under mu, read without
}

// NewTable starts every counter at one.
func NewTable() *Table {
	return &Table{id: tableIDs.Add(1), seed: maphash.MakeSeed(), initial: 1}
}

var tableIDs atomic.Uint64

// Retire says that the table's namespace is closed, so that no Packer needs to keep the table in memory.
func (t *Table) Retire() { t.retired.Store(true) }

func (t *Table) stripe(i uint32) *stripe {
	group := t.groups[i/groupSize].Load()
	if group == nil {
		group = t.allocate(i / groupSize)
	}
	return &group[i%groupSize]
}

func (t *Table) allocate(g uint32) *[groupSize]stripe {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.groups[g].Load() == nil {
		group := new([groupSize]stripe)
		for i := range group {
			group[i].count.Store(uint64(t.initial))
		}
		t.groups[g].Store(group)
	}
	return t.groups[g].Load()
}

// bumpUnallocated bumps the stripes that do not exist yet. A Guard that watches one of them later
// must still see the bump (I22). The caller bumps the allocated ones afterwards, so that a group
// that is allocated in between is not missed.
func (t *Table) bumpUnallocated() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.initial = tick()
}

// allocated yields the numbers of the stripes that exist.
func (t *Table) allocated(yield func(uint32) bool) {
	for i := range uint32(Stripes) {
		if t.groups[i/groupSize].Load() != nil && !yield(i) {
			return
		}
	}
}

func (t *Table) stripeOf(key string) uint32 { return uint32(maphash.String(t.seed, key) % Stripes) }

// Note returns the key's stamp as it is now.
func (t *Table) Note(key string) Stamp {
	i := t.stripeOf(key)
	return Stamp{stripe: i, count: t.stripe(i).count.Load()}
}

// Bump makes every stamp noted for the key so far outdated. When it returns, no
// Store under such a stamp is under way or will happen.
func (t *Table) Bump(key string) { t.bump(t.stripeOf(key)) }

// BumpAll bumps every stripe.
func (t *Table) BumpAll() {
	t.bumpUnallocated()
	for i := range t.allocated {
		t.bump(i)
	}
}

func (t *Table) bump(i uint32) {
	s := t.stripe(i)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count.Store(uint64(tick()))
	if before := t.beforeOutdate.Load(); before != nil {
		before[i] = 0
	}
}

// Outdate is BumpAll for an invalidation that concerns only some keys, whose stripes are unknown.
func (t *Table) Outdate() {
	t.bumpUnallocated()
	for i := range t.allocated {
		if t.beforeOutdate.Load() == nil {
			t.beforeOutdate.CompareAndSwap(nil, new([Stripes]uint64))
		}
		before, s := t.beforeOutdate.Load(), t.stripe(i)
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
		s := t.stripe(last.stripe)
		s.mu.Lock()
		defer s.mu.Unlock()
		last.count = cmp.Or(before[last.stripe], s.count.Load())
	}
	return last
}

// Store runs store if no bump has come since noted, holding off bumps until it
// returns, and reports whether it ran. store must not block or call the table.
func (t *Table) Store(noted Stamp, store func()) bool {
	s := t.stripe(noted.stripe)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count.Load() != noted.count {
		return false
	}
	store()
	return true
}
