package l2

// This file invalidates many copies in constant time, and frees the memory of dead copies afterwards.
// A tier can have millions, and its invalidations arrive on the goroutine that serves all namespaces.

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/maypok86/otter/v2"

	"github.com/cocache/cocache/internal/invalidation"
)

const (
	// maxFilters bounds the work of indexing them. One more prefix before the sweep drops all copies.
	maxFilters = 1024
	// sweepShare limits a tier's sweeps to this fraction of the time.
	sweepShare = 50
	// sweepInterval is how often a tier that is not empty looks for expired copies.
	sweepInterval = time.Minute
	// maxSweptAtOnce is the size up to which Reset frees the memory itself.
	maxSweptAtOnce = 10_000
)

// filters are the latest invalidated prefixes, whose copies may still be in the tier. They are immutable.
type filters struct {
	count     uint32 // of all prefixes so far; it may wrap around
	prefixes  []invalidation.Prefix
	lastMatch func(key string) int // a position in prefixes, or -1
}

func newFilters(count uint32, prefixes []invalidation.Prefix) *filters {
	return &filters{count, prefixes, invalidation.Matcher(prefixes)}
}

// firstAfter returns the position of the first prefix that came after the given count.
func (f *filters) firstAfter(count uint32) int {
	return len(f.prefixes) - int(min(f.count-count, uint32(len(f.prefixes))))
}

// pass reports whether no prefix applies to a copy.
func (f *filters) pass(key string, c *Copy) bool {
	first := f.firstAfter(c.filtered)
	return first == len(f.prefixes) || f.lastMatch(key) < first
}

// Reset drops every copy and outdates every stamp.
func (t *Tier) Reset() {
	t.stamps.BumpAll()
	t.addFilters(invalidation.Everything)
	if t.copies.EstimatedSize() <= maxSweptAtOnce {
		t.copies.InvalidateAll() // removing them one by one yields, which can wait for other tenants' loaders
		t.sweep()
	} else {
		t.sweeper.schedule(0)
	}
}

// InvalidatePrefixes drops the copies whose keys have one of the prefixes, and outdates every stamp.
// The prefixes are in the form that frames have.
func (t *Tier) InvalidatePrefixes(stored []string) {
	prefixes := make([]invalidation.Prefix, len(stored))
	for i, text := range stored {
		prefixes[i] = invalidation.ParsePrefix(text)
	}
	t.stamps.Outdate()
	t.addFilters(prefixes...)
	t.sweeper.schedule(0)
}

// addFilters hides the present copies that match. It must follow the bump of the stamps, or a copy
// that was read before the invalidation could count as a later one (I3).
func (t *Tier) addFilters(prefixes ...invalidation.Prefix) {
	t.updateFilters(func(f *filters) *filters {
		if len(f.prefixes)+len(prefixes) > maxFilters {
			return newFilters(f.count+1, []invalidation.Prefix{invalidation.Everything})
		}
		return newFilters(f.count+uint32(len(prefixes)), slices.Concat(f.prefixes, prefixes))
	})
}

func (t *Tier) updateFilters(update func(*filters) *filters) {
	for {
		if old := t.filters.Load(); t.filters.CompareAndSwap(old, update(old)) {
			return
		}
	}
}

// sweep removes the copies that are expired or invalid, and then the filters that it has applied.
func (t *Tier) sweep() {
	applied, now := t.filters.Load(), t.Now()
	if copies := t.copies.cache.Load(); copies != nil {
		t.copies.notePeak()
		defer t.copies.releaseIfSparse()
		visited := 0
		for key, c := range copies.All() {
			if !c.live(now) || !applied.pass(key, c) {
				copies.ComputeIfPresent(key, func(current *Copy) (*Copy, otter.ComputeOp) {
					if f := t.filters.Load(); current.live(now) && f.pass(key, current) { // it has been stored again
						return current, otter.CancelOp
					}
					return nil, otter.InvalidateOp
				})
			}
			visited++
			if visited%256 == 0 {
				if t.sweeper.closed.Load() {
					return
				}
				runtime.Gosched() // requests would otherwise wait for the end of a time slice
			}
		}
	}
	t.updateFilters(func(f *filters) *filters { return newFilters(f.count, f.prefixes[f.firstAfter(applied.count):]) })
}

// sweeper runs the sweeps of a tier, one at a time. It has no goroutine between them.
type sweeper struct {
	tier      *Tier
	scheduled atomic.Bool // written with mu held
	closed    atomic.Bool // written with mu held
	running   sync.Mutex  // held during a sweep

	mu        sync.Mutex
	timer     *time.Timer // guarded by mu; nil until it is needed
	due, rest Instant     // guarded by mu; no sweep starts before rest
}

// schedule makes a sweep start within the delay, or as soon afterwards as sweepShare allows.
func (s *sweeper) schedule(delay time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.tier.Now()
	due := max(now.Add(delay), s.rest)
	if s.closed.Load() || s.scheduled.Load() && s.due <= due {
		return
	}
	s.due = due
	s.scheduled.Store(true)
	if s.timer == nil {
		s.timer = time.AfterFunc(due.Sub(now), s.run)
	} else {
		s.timer.Reset(due.Sub(now))
	}
}

// stored must follow each store, so that the copy's memory is freed after its expiry.
func (s *sweeper) stored() {
	if !s.scheduled.Load() {
		s.schedule(sweepInterval)
	}
}

func (s *sweeper) run() {
	s.running.Lock()
	defer s.running.Unlock()
	if s.closed.Load() {
		return
	}
	began := s.tier.Now()
	s.tier.sweep()
	s.mu.Lock()
	s.rest = began.Add(sweepShare * s.tier.Now().Sub(began))
	s.scheduled.Store(false) // only now, so that requests during the sweep wait for the rest
	s.mu.Unlock()
	if len(s.tier.filters.Load().prefixes) > 0 {
		s.schedule(0)
	} else if s.tier.copies.EstimatedSize() > 0 {
		s.schedule(sweepInterval)
	}
}

// close waits for a running sweep, and prevents further ones.
func (s *sweeper) close() {
	s.mu.Lock()
	s.closed.Store(true)
	if s.timer != nil {
		s.timer.Stop()
	}
	s.mu.Unlock()
	s.running.Lock()
	defer s.running.Unlock()
}
