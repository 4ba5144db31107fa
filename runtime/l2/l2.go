// Package l2 is the local tier: one process's copies of one namespace,
// bounded by entries and bytes.
//
// A copy is stored only under a stamp, in the same critical section with the
// comparison (package stamp), and dropped only after a bump; so once an
// invalidation has returned no copy that began before it can appear. Only the
// read path stores. What is handed out is an immutable string; a hit copies
// nothing, allocates nothing and takes no lock that all keys share.
package l2

import (
	"cmp"
	"math"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/internal/memshare"
	"github.com/cocache/cocache/runtime/stamp"
	"github.com/maypok86/otter/v2"
)

// Kind is what is known of a key.
type Kind uint8

const (
	Unknown     Kind = iota // nothing; there are no such copies
	Value                   // the key has a value
	Absent                  // the key does not exist at the source
	Unpopulated             // nothing is held, and nobody was asked to load it
)

var kindNames = [...]string{"unknown", "value", "absent", "unpopulated"}

func (k Kind) String() string { return kindNames[k] }

// Copy is one entry of the tier; it is not changed once stored, but for its
// refresh point.
type Copy struct {
	Kind      Kind
	Degraded  bool   // bypassed L1
	filtered  uint32 // filters.count when it was stored
	Value     string
	Marks     *Marks       // nil: none, as most have
	Until     Instant      // end of the copy
	L1Until   Instant      // end of what L1 holds, or Never; 0 when it does not hold it
	Asked     Instant      // when L1 was asked for it, or for the lease to load it
	refreshAt atomic.Int64 // when a hit should start a refresh; 0: never
}

// Marks are what some values have besides their bytes. Without them a Copy is one line of a
// processor's cache.
type Marks struct {
	ContentType string
	Version     uint64
	Digest      string             // of a store's value
	Guard       *stamp.Guard       // of a value with tags or dependencies
	Derived     *httpvalue.Derived // see Tier.Attach
}

// responseMarks are shared by all HTTP responses, which spares the garbage collector two objects for each.
var responseMarks = Marks{ContentType: httpvalue.ContentType}

// NewMarks is nil where there are none. They share no memory with what they were cut from, and must not be changed.
func NewMarks(contentType string, version uint64, digest string) *Marks {
	if contentType == "" && version == 0 && digest == "" {
		return nil
	}
	if contentType == httpvalue.ContentType && version == 0 && digest == "" {
		return &responseMarks
	}
	return &Marks{ContentType: strings.Clone(contentType), Version: version, Digest: strings.Clone(digest)}
}

// SetGuard makes the copy valid only while g holds. It must be called before Store.
func (c *Copy) SetGuard(g *stamp.Guard) {
	var marks Marks
	if c.Marks != nil {
		marks = *c.Marks
	}
	marks.Guard, c.Marks = g, &marks
}

// live reports whether the copy may be served (I11, I22).
func (c *Copy) live(now Instant) bool {
	return now < c.Until && (c.Marks == nil || c.Marks.Guard.Holds())
}

// SetRefresh sets when hits should start a refresh.
func (c *Copy) SetRefresh(at Instant) { c.refreshAt.Store(int64(at)) }

// RefreshDue reports whether a refresh should start, to exactly one of its
// callers.
func (c *Copy) RefreshDue(now Instant) bool {
	at := c.refreshAt.Load()
	return at != 0 && int64(now) >= at && c.refreshAt.CompareAndSwap(at, 0)
}

// Instant is a moment on the tier's monotonic clock, in nanoseconds; 0 is
// before any.
type Instant int64

// Never is later than any moment.
const Never Instant = math.MaxInt64

// Add is d after i, at most Never.
func (i Instant) Add(d time.Duration) Instant {
	if d > 0 && i > Never-Instant(d) {
		return Never
	}
	return i + Instant(d)
}

// Sub is the time from j to i; forever when i is Never.
func (i Instant) Sub(j Instant) time.Duration {
	if i == Never {
		return math.MaxInt64
	}
	return time.Duration(i - j)
}

// Options bound the tier. A zero field sets no bound.
type Options struct {
	MaxEntries int
	MaxBytes   int64 // of keys, values and content types
}

// Tier is one namespace's copies.
type Tier struct {
	copies  lazyCache
	stamps  *stamp.Table
	epoch   time.Time
	share   atomic.Int64  // least weight of a copy
	bytes   atomic.Int64  // of keys, values and content types
	evicted atomic.Uint64 // copies that gave way for room
	member  memshare.Member
	filters atomic.Pointer[filters]
	sweeper sweeper
}

// New makes an empty tier fenced by stamps.
func New(o Options, stamps *stamp.Table) *Tier {
	t := &Tier{stamps: stamps, epoch: time.Now().Add(-1)}
	t.copies.tier, t.sweeper.tier = t, t
	t.filters.Store(new(filters))
	t.copies.SetMaximum(t.weigh(o))
	return t
}

func (t *Tier) options() *otter.Options[string, *Copy] {
	return &otter.Options[string, *Copy]{
		Weigher: func(key string, c *Copy) uint32 {
			return uint32(min(max(size(key, c), t.share.Load()), math.MaxUint32))
		},
		OnAtomicDeletion: func(e otter.DeletionEvent[string, *Copy]) {
			t.count(e.Key, e.Value, -1)
			if e.WasEvicted() {
				t.evicted.Add(1)
			}
		},
	}
}

// unbounded is more than any tier can hold, and small enough for otter's arithmetic.
const unbounded = 1 << 60

// weigh makes one weight keep both bounds: each copy weighs at least the share that
// MaxEntries leaves it.
func (t *Tier) weigh(o Options) (most uint64) {
	if o.MaxEntries == 0 {
		t.share.Store(1)
		return uint64(cmp.Or(o.MaxBytes, unbounded))
	}
	o.MaxBytes = cmp.Or(o.MaxBytes, unbounded)
	share := min(max(o.MaxBytes/int64(o.MaxEntries), 1), math.MaxUint32)
	t.share.Store(share)
	return uint64(min(share*int64(o.MaxEntries), o.MaxBytes))
}

// Resize gives the tier other bounds, and empties it: its copies were weighed by the old
// ones.
func (t *Tier) Resize(o Options) {
	t.copies.SetMaximum(t.weigh(o))
	t.Reset()
}

func size(key string, c *Copy) int64 {
	bytes := len(key) + len(c.Value)
	if c.Marks != nil {
		bytes += len(c.Marks.ContentType) + c.Marks.Guard.Size() + c.Marks.Derived.Size()
	}
	return int64(bytes)
}

// shortValue is the length up to which an entry's header would be a good part of a copy.
const shortValue = 2 << 10

// detach gives the key, and a short value, one piece of memory of their own. Else they would keep
// what they were cut from: a request, an entry with its header.
func detach(key, value string) (string, string) {
	if key == "" || value == "" || len(value) > shortValue {
		return strings.Clone(key), value
	}
	both := key + value
	return both[:len(key)], both[len(key):]
}

// Now is the tier's clock.
func (t *Tier) Now() Instant { return Instant(time.Since(t.epoch)) }

// Get returns the key's living copy and the moment it was found alive.
func (t *Tier) Get(key string) (*Copy, Instant, bool) {
	filters := t.filters.Load() // first, because a sweep removes a copy, or the whole cache, before its filter
	copies := t.copies.cache.Load()
	if copies == nil {
		return nil, 0, false
	}
	c, ok := copies.GetIfPresent(key)
	if !ok {
		return nil, 0, false
	}
	now := t.Now()
	return c, now, c.live(now) && filters.pass(key, c)
}

// Store keeps a copy if no invalidation of the key's stripe came since noted,
// and reports whether it did. A degraded copy never replaces a living one.
func (t *Tier) Store(key string, noted stamp.Stamp, c *Copy) bool {
	t.copies.regrow()
	defer t.sweeper.stored()
	defer t.member.MakeRoom(size(key, c) + entryOverhead) // outside the section, so that no invalidation waits for it
	key, c.Value = detach(key, c.Value)
	stored := false
	t.stamps.Store(noted, func() {
		if c.Degraded {
			if _, _, alive := t.Get(key); alive {
				return
			}
		}
		c.filtered = t.filters.Load().count
		t.count(key, c, 1)
		t.copies.Set(key, c)
		stored = true
	})
	return stored
}

// Invalidate drops the key's copy and makes every stamp noted for it so far
// outdated: first the bump, then the eviction, so that nothing stored under an
// old stamp survives both.
func (t *Tier) Invalidate(key string) {
	t.stamps.Bump(key)
	t.copies.Invalidate(key)
}

// Drop drops the key's copy if no invalidation came since noted: for a reader
// that found L1 without the entry.
func (t *Tier) Drop(key string, noted stamp.Stamp) {
	t.stamps.Store(noted, func() { t.copies.Invalidate(key) })
}

// Stats are the tier's figures.
type Stats struct {
	Entries int
	Bytes   int64
	Evicted uint64
}

// Stats reads the figures. Expired and invalid copies count until a sweep has removed them.
func (t *Tier) Stats() Stats {
	return Stats{Entries: t.copies.EstimatedSize(), Bytes: t.bytes.Load(), Evicted: t.evicted.Load()}
}

// Close ends the tier's background work, and releases its part of the budget.
func (t *Tier) Close() {
	t.sweeper.close()
	t.member.Leave()
	t.copies.StopAllGoroutines()
}
