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
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/runtime/invalidation"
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

// Table is one namespace's stamps in this process. All stripes take 112 KiB, so each group of them
// is allocated when one of its keys is first used.
type Table struct {
	id      uint64 // unique in the process
	retired atomic.Bool
	seed    maphash.Seed

	// These are written only in a tick, or with the clock's lock held.
	reset    atomic.Uint64 // the Time of the last BumpAll
	prefixes atomic.Pointer[prefixHistory]
	groups   [Stripes / groupSize]atomic.Pointer[group]
}

type group struct {
	// bumped has the Time of each stripe's last Bump, or 0. Hits read it, so it is kept compact.
	bumped      [groupSize]atomic.Uint64
	stripes     [groupSize]stripe
	suspensions [groupSize]atomic.Int32 // see Suspend
}

type stripe struct {
	mu    sync.Mutex
	count atomic.Uint64 // written under mu, read without
}

// NewTable returns a table in which nothing has been invalidated.
func NewTable() *Table {
	t := &Table{id: tableIDs.Add(1), seed: maphash.MakeSeed()}
	t.prefixes.Store(new(prefixHistory))
	return t
}

var tableIDs atomic.Uint64

// Retire says that the table's namespace is closed, so that no Packer needs to keep the table in memory.
func (t *Table) Retire() { t.retired.Store(true) }

func (t *Table) stripe(i uint32) *stripe { return &t.group(i).stripes[i%groupSize] }

// group returns the group of a stripe.
func (t *Table) group(i uint32) *group {
	if g := t.groups[i/groupSize].Load(); g != nil {
		return g
	}
	return t.allocate(&t.groups[i/groupSize])
}

// allocate holds the clock's lock, so that a bump of all stripes either finds the group or precedes its counts.
func (t *Table) allocate(place *atomic.Pointer[group]) *group {
	clock.mu.Lock()
	defer clock.mu.Unlock()
	if place.Load() == nil {
		g := new(group)
		for i := range g.stripes {
			g.stripes[i].count.Store(uint64(Now()))
		}
		place.Store(g)
	}
	return place.Load()
}

// allocated yields the numbers of the stripes that exist.
func (t *Table) allocated(yield func(uint32) bool) {
	for i := range uint32(Stripes) {
		if t.groups[i/groupSize].Load() != nil && !yield(i) {
			return
		}
	}
}

// hashOf returns the hash by which Guards know a key. It includes the key's stripe.
func (t *Table) hashOf(key string) uint32 { return uint32(maphash.String(t.seed, key)) }

func (t *Table) stripeOf(key string) uint32 { return t.hashOf(key) % Stripes }

// Note returns the key's stamp as it is now.
func (t *Table) Note(key string) Stamp {
	i := t.stripeOf(key)
	g := t.group(i)
	s := &g.stripes[i%groupSize]
	noted := Stamp{stripe: i, count: s.count.Load()}
	// This check comes last, so that it sees a suspension that preceded the bump that was noted.
	if g.suspensions[i%groupSize].Load() > 0 {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.count.Store(uint64(tick(func(Time) {})))
	}
	return noted
}

// Suspend makes each stamp of the key outdated as soon as it is noted, until Resume. A read that
// begins meanwhile thus leaves no copy, and no later reader joins it.
func (t *Table) Suspend(key string) { t.suspensions(key).Add(1) }

// Resume ends one suspension of the key.
func (t *Table) Resume(key string) { t.suspensions(key).Add(-1) }

func (t *Table) suspensions(key string) *atomic.Int32 {
	i := t.stripeOf(key)
	return &t.group(i).suspensions[i%groupSize]
}

// Bump makes every stamp noted for the key so far outdated. When it returns, no
// Store under such a stamp is under way or will happen.
func (t *Table) Bump(key string) {
	hash := t.hashOf(key)
	g, i := t.group(hash%Stripes), hash%groupSize
	s := &g.stripes[i]
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count.Store(uint64(tick(func(at Time) { recordBump(&g.bumped[i], hash, at) })))
}

// BumpAll bumps every stripe.
func (t *Table) BumpAll() {
	t.raiseAll(tick(func(at Time) { t.reset.Store(uint64(at)) }))
}

// OutdatePrefixes outdates every stamp, but only those Guards that watch a key with one of the prefixes.
// The prefixes are in the form that frames have.
func (t *Table) OutdatePrefixes(stored []string) {
	prefixes := invalidation.ParsePrefixes(stored)
	slices.Sort(prefixes)
	t.raiseAll(tick(func(at Time) { t.prefixes.Store(t.prefixes.Load().with(prefixes, at)) }))
}

// raiseAll outdates the stamps that were noted before a Time.
func (t *Table) raiseAll(to Time) {
	for i := range t.allocated {
		s := t.stripe(i)
		s.mu.Lock()
		s.count.Store(max(s.count.Load(), uint64(to)))
		s.mu.Unlock()
	}
}

// LastBump is like Note, but ignores OutdatePrefixes. The result is only for comparisons with Before.
func (t *Table) LastBump(key string) Stamp {
	i := t.stripeOf(key)
	return Stamp{stripe: i, count: max(uint64(t.lastBump(i)), t.reset.Load())}
}

// lastBump returns the Time of a stripe's last Bump, or 0.
func (t *Table) lastBump(i uint32) Time {
	if g := t.groups[i/groupSize].Load(); g != nil {
		return Time(g.bumped[i%groupSize].Load())
	}
	return 0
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
