// Package segments holds the entries of one memory tier in a form that costs the garbage collector
// almost nothing. Entries are appended to byte slices, the segments, and found through a table of integers.
//
// It keeps three rules:
//
//   - Memory is never reused. A reader takes no lock and copies nothing, and the collector frees a
//     segment when the store and all readers have left it.
//   - One lock covers every addition, removal and move, so a move cannot bring a removed entry back.
//   - A segment that is more than a quarter dead is dropped, after its entries have moved to another.
//
// The package knows nothing of time or invalidations. Package l2 decides which entries are valid.
package segments

import (
	"iter"
	"sync"
)

// Limits bound a store. A zero field sets no bound.
type Limits struct {
	Entries int
	Bytes   int64 // of keys, values, content types, guards, entity tags and compressed forms
}

// Stats describe a store.
type Stats struct {
	Entries int
	Bytes   int64  // as in Limits
	Memory  int64  // of whole segments and of the tables
	Evicted uint64 // entries that were removed to make room
}

// Store is safe for concurrent use. The zero Store is empty and has no limits.
type Store struct {
	// Resized is told of each change of Stats.Memory, with the lock held. It may be nil, and must be
	// set before the first use.
	Resized func(change int64)

	index     index
	directory directory

	mu            sync.Mutex // guards the rest
	limits        Limits
	small, main   queue
	ghosts        ghosts
	sparse        []*segment // to be compacted before the lock is released
	bytes         int64
	segmentMemory int64
	reported      int64 // the sum of what Resized was told
	evicted       uint64
}

// Find returns the key's entry. It takes no lock, and does not count as a hit.
func (s *Store) Find(key string) (Entry, bool) { return s.find(key, hashOf(key)) }

func (s *Store) find(key string, hash uint64) (Entry, bool) {
again:
	releases := s.directory.releases.Load()
	t := s.index.tables[hash%shards].Load()
	if t == nil {
		return Entry{}, false
	}
	for i := t.home(hash); ; i = t.after(i) {
		slot := t.slots[i].Load()
		if slot == emptySlot {
			return Entry{}, false
		}
		if slot == deletedSlot || (slot^hash)&^refMask != 0 {
			continue
		}
		r := ref(slot & refMask)
		g := s.directory.get(r.number())
		if s.directory.releases.Load() != releases { // g may be a later segment, with a value at that offset (I38)
			goto again
		}
		if e := g.entry(r.offset()); e.Key() == key {
			return e, true
		}
	}
}

// Put adds r, or replaces the entry of its key, unless keep is true for that. keep may be nil. It reports
// whether it has done so, even if the limits have evicted r at once.
func (s *Store) Put(r *Record, keep func(Entry) bool) bool {
	hash := hashOf(r.Key)
	s.mu.Lock()
	defer s.unlock()
	old, present := s.find(r.Key, hash)
	switch {
	case present && keep != nil && keep(old):
		return false
	case present:
		s.replace(old, hash, r, min(old.hits()+1, maxHits))
	default:
		q := &s.small
		if s.ghosts.take(hash) {
			q = &s.main
		}
		e := s.append(q, r, 0)
		s.index.insert(hash, e.segment.ref(e))
	}
	s.evictWhile(s.exceedsLimits)
	return true
}

// Rewrite replaces the key's entry by what edit makes of its record, and keeps its place in the order
// of eviction. It does nothing without an entry, or unless applies is true for it.
func (s *Store) Rewrite(key string, applies func(Entry) bool, edit func(*Record)) {
	hash := hashOf(key)
	s.mu.Lock()
	defer s.unlock()
	if old, present := s.find(key, hash); present && applies(old) {
		r := old.takeRecord()
		edit(&r)
		s.replace(old, hash, &r, old.usage.Load())
		s.evictWhile(s.exceedsLimits)
	}
}

// Update calls change with the key's entry, if there is one, while that cannot move.
func (s *Store) Update(key string, change func(Entry)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e, present := s.Find(key); present {
		change(e)
	}
}

// Delete removes the key's entry.
func (s *Store) Delete(key string) {
	hash := hashOf(key)
	s.mu.Lock()
	defer s.unlock()
	if e, present := s.find(key, hash); present {
		s.discard(e, hash)
	}
}

// Sweep calls keep for the entries of one segment after another, with the lock held, and removes those
// for which it is false. It yields after each segment, without the lock. An entry that moves meanwhile
// may be visited twice, or not at all.
func (s *Store) Sweep(keep func(Entry) bool) iter.Seq[struct{}] {
	return func(yield func(struct{}) bool) {
		for number := uint32(1); s.sweepSegment(number, keep); number++ {
			if !yield(struct{}{}) {
				return
			}
		}
	}
}

// sweepSegment reports false if no segment has that number or a higher one.
func (s *Store) sweepSegment(number uint32, keep func(Entry) bool) bool {
	s.mu.Lock()
	defer s.unlock()
	if g := s.directory.get(number); g != nil {
		for e := range g.entries {
			if !keep(e) {
				s.discard(e, hashOf(e.Key()))
			}
		}
	}
	return number <= s.directory.last
}

// Clear removes all entries, in constant time.
func (s *Store) Clear() {
	s.mu.Lock()
	defer s.unlock()
	s.clear()
}

func (s *Store) clear() {
	s.index.clear()
	s.directory.clear()
	s.small, s.main = queue{}, queue{}
	s.ghosts = nil
	s.bytes, s.segmentMemory = 0, 0
}

// SetLimits evicts what exceeds the new limits.
func (s *Store) SetLimits(limits Limits) {
	s.mu.Lock()
	defer s.unlock()
	s.limits = limits
	s.evictWhile(s.exceedsLimits)
}

// Shrink evicts entries until Stats.Memory has fallen by that many bytes, or none is left.
func (s *Store) Shrink(bytes int64) {
	s.mu.Lock()
	defer s.unlock()
	target := s.memory() - bytes
	s.evictWhile(func() bool { return s.memory() > target })
}

// Stats returns the current figures.
func (s *Store) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Stats{Entries: s.entries(), Bytes: s.bytes, Memory: s.memory(), Evicted: s.evicted}
}

func (s *Store) entries() int  { return s.small.entries + s.main.entries }
func (s *Store) memory() int64 { return s.segmentMemory + s.index.memory + s.ghosts.memory() }

func (s *Store) exceedsLimits() bool {
	return s.limits.Entries > 0 && s.entries() > s.limits.Entries ||
		s.limits.Bytes > 0 && s.bytes > s.limits.Bytes ||
		s.directory.count() > maxSegments
}

// unlock ends every operation that adds or removes entries.
func (s *Store) unlock() {
	defer s.mu.Unlock()
	s.compact()
	if s.entries() == 0 && s.memory() > 0 {
		s.clear()
	}
	if change := s.memory() - s.reported; change != 0 && s.Resized != nil {
		s.reported += change
		s.Resized(change)
	}
}

// append writes r to a segment of q, but not to the index.
func (s *Store) append(q *queue, r *Record, usage uint32) Entry {
	size, hasLarge := sizeOf(r)
	g, isNew := q.open, true
	switch capacity := int(min((s.small.bytes+s.main.bytes)/segmentsPerStore, maxSegmentBytes)); {
	case !hasLarge && g != nil && int(g.used)+size <= len(g.data):
		isNew = false
	case hasLarge || size > min(capacity/2, MaxCopied): // the open segment can still take smaller entries
		g = newSegment(size)
	default:
		s.closeOpen(q)
		g = newSegment(capacity - capacity%size) // which entries of one size fill completely
		q.open = g
	}
	e := g.append(r, usage)
	if isNew {
		s.directory.add(g)
		q.pushBack(g)
		s.segmentMemory += g.memory()
	}
	q.count(e, 1)
	s.bytes += e.contentBytes()
	return e
}

// closeOpen makes q's next entry start a segment.
func (s *Store) closeOpen(q *queue) {
	if g := q.open; g != nil {
		q.open = nil
		s.checkDensity(g)
	}
}

// replace puts r in the place of old, in the index and in old's queue.
func (s *Store) replace(old Entry, hash uint64, r *Record, usage uint32) {
	e := s.append(old.segment.queue, r, usage)
	s.index.replace(hash, old.segment.ref(old), e.segment.ref(e))
	s.bury(old)
}

// discard removes an entry for another reason than lack of room. A popular key is admitted as such when it returns.
func (s *Store) discard(e Entry, hash uint64) {
	if e.segment.queue == &s.main || e.hits() > 0 {
		s.ghosts.add(hash)
	}
	s.remove(e, hash)
}

func (s *Store) remove(e Entry, hash uint64) {
	s.index.remove(hash, e.segment.ref(e))
	s.bury(e)
}

// bury accounts for an entry that has left the index.
func (s *Store) bury(e Entry) {
	e.usage.Or(removed)
	e.segment.live -= uint32(e.size())
	e.segment.queue.count(e, -1)
	s.bytes -= e.contentBytes()
	s.checkDensity(e.segment)
}

// checkDensity schedules the compaction of a sparse segment. One that is still being filled or evicted from
// must be empty for that.
func (s *Store) checkDensity(g *segment) {
	inProgress := g == g.queue.open || g.hand > 0
	if g.live == 0 || !inProgress && g.live < g.used/4*3 {
		s.sparse = append(s.sparse, g)
	}
}

// compact moves the entries of the sparse segments, and releases those.
func (s *Store) compact() {
	for i := 0; i < len(s.sparse); i++ { // a move can close another sparse segment
		g := s.sparse[i]
		if g.queue == nil {
			continue
		}
		if g.queue.open == g {
			g.queue.open = nil
		}
		for e := range g.entries {
			r := e.takeRecord()
			s.replace(e, hashOf(r.Key), &r, e.usage.Load())
		}
		g.queue.unlink(g)
		s.directory.release(g)
		s.segmentMemory -= g.memory()
	}
	clear(s.sparse)
	s.sparse = s.sparse[:0]
}
