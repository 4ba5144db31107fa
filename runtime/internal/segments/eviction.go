package segments

// This file chooses what to evict, with S3-FIFO. A new entry waits in a small queue, so a scan passes
// through without displacing anything. An entry that has hits there goes on to the main queue, where
// each hit buys another round. A key that returns soon after its eviction goes there directly.
//
// The queues link segments. A hand passes over the entries of the oldest, and that segment then joins
// the end of the main queue with those that remain.

const (
	// smallQueueDivisor is the inverse of the small queue's share of the bytes.
	smallQueueDivisor = 20

	// An eviction among popular entries must not take long. Once it has spared patience entries, it turns to the
	// newest ones. For each sparedPerHit that it has spared, an entry needs one more hit to be spared.
	patience     = 512
	sparedPerHit = 1024
	// sparedPerVictim is how many spared entries each evicted one makes up for.
	sparedPerVictim = 16
)

// queue is a list of segments, oldest first.
type queue struct {
	first, last *segment
	open        *segment // takes new entries; may be nil
	entries     int
	bytes       int64 // of those entries, with their headers and large parts
}

func (q *queue) count(e Entry, sign int) {
	q.entries += sign
	q.bytes += int64(sign * (e.size() + len(e.segment.large[0]) + len(e.segment.large[1])))
}

func (q *queue) pushBack(g *segment) {
	g.queue, g.prev = q, q.last
	if q.last == nil {
		q.first = g
	} else {
		q.last.next = g
	}
	q.last = g
}

func (q *queue) unlink(g *segment) {
	if g.prev == nil {
		q.first = g.next
	} else {
		g.prev.next = g.next
	}
	if g.next == nil {
		q.last = g.prev
	} else {
		g.next.prev = g.prev
	}
	g.queue, g.prev, g.next = nil, nil, nil // a reader that holds g must not keep its neighbors in memory
}

// evictWhile evicts entries as long as there are any and needed is true.
func (s *Store) evictWhile(needed func() bool) {
	s.compact()
	for spared := 0; s.entries() > 0 && needed(); s.compact() {
		g := s.nextQueue().first
		if spared >= patience && s.small.entries > 1 {
			g = s.small.last
		}
		if g.queue.open == g {
			g.queue.open = nil
		}
		e := g.entry(int(g.hand))
		g.hand += uint32(e.size())
		switch {
		case e.isRemoved():
		case int(e.hits()) > spared/sparedPerHit:
			e.usage.Add(^uint32(0)) // only the holder of the lock lowers the count, so it is still positive
			spared++
		default:
			s.evict(e)
			spared = max(spared-sparedPerVictim, 0)
		}
		if g.hand == g.used {
			s.requeue(g)
		}
	}
}

// nextQueue returns the queue to evict from. A lone new entry stays, unless it is larger than all others together.
func (s *Store) nextQueue() *queue {
	small, main := &s.small, &s.main
	isFull := small.entries > 1 && small.bytes > (small.bytes+main.bytes)/smallQueueDivisor
	if isFull || small.bytes > main.bytes {
		return small
	}
	return main
}

func (s *Store) evict(e Entry) {
	hash := hashOf(e.Key())
	if e.segment.queue == &s.small {
		s.ghosts.fit(s.entries())
		s.ghosts.add(hash)
	}
	s.remove(e, hash)
	s.evicted++
}

// requeue moves a segment that the hand has passed to the end of the main queue.
func (s *Store) requeue(g *segment) {
	for e := range g.entries {
		g.queue.count(e, -1)
		s.main.count(e, 1)
	}
	g.queue.unlink(g)
	s.main.pushBack(g)
	g.hand = 0
	if int(g.live) < len(g.data)/8*7 { // memory is short, so less waste is tolerated than otherwise
		s.sparse = append(s.sparse, g)
	}
}

// ghosts has fingerprints of keys that have left recently. A new one replaces the one in its place.
type ghosts []uint32

// fit keeps about as many places as there are entries.
func (g *ghosts) fit(entries int) {
	if len(*g) < entries-entries/4 || len(*g) > 2*entries {
		*g = make(ghosts, entries)
	}
}

func (g ghosts) memory() int64 { return 4 * int64(len(g)) }

func (g ghosts) add(hash uint64) {
	if len(g) > 0 {
		g[hash%uint64(len(g))] = fingerprint(hash)
	}
}

// take reports whether the key was there, and removes it.
func (g ghosts) take(hash uint64) bool {
	if len(g) == 0 || g[hash%uint64(len(g))] != fingerprint(hash) {
		return false
	}
	g[hash%uint64(len(g))] = 0
	return true
}

func fingerprint(hash uint64) uint32 { return uint32(hash>>32) | 1 }
