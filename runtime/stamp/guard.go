package stamp

import "sync/atomic"

// Time counts the bumps of all tables in the process. A bump writes the new Time into
// its stripe, so one Time can be compared with stripes that are identified only later.
type Time uint64

var bumps atomic.Uint64

// Now returns the current Time. It starts at 1, like a new stripe.
func Now() Time { return Time(bumps.Load() + 1) }

func tick() Time { return Time(bumps.Add(1) + 1) }

// Guard detects invalidations of the keys and tags that a value depends on. Unlike a
// Stamp it can be built after the read, when those are known. A nil Guard always holds.
type Guard struct {
	since      Time
	incomplete bool
	stripes    []watched
}

// watched is a stripe of a Guard.
type watched struct {
	table  *Table
	number uint32
}

func (w watched) bumpedAfter(t Time) bool { return Time(w.table.stripe(w.number).count.Load()) > t }

// NewGuard returns a Guard for a value whose read began at since.
func NewGuard(since Time) *Guard { return &Guard{since: since} }

// Watch adds a key. It must not be called once the Guard is shared.
func (g *Guard) Watch(t *Table, key string) {
	g.stripes = append(g.stripes, watched{table: t, number: t.stripeOf(key)})
}

// Size returns the bytes that the watched keys take in a packed Guard.
func (g *Guard) Size() int {
	if g == nil {
		return 0
	}
	return len(g.stripes) * numberBytes
}

// Break records that the value depends on something that cannot be watched, so the Guard
// never holds. It must not be called once the Guard is shared.
func (g *Guard) Break() { g.incomplete = true }

// Holds reports whether nothing that the Guard watches was bumped after the read began.
func (g *Guard) Holds() bool {
	if g == nil {
		return true
	}
	for _, stripe := range g.stripes {
		if stripe.bumpedAfter(g.since) {
			return false
		}
	}
	return !g.incomplete
}

// Covers reports whether the value reflects every invalidation made up to t.
func (g *Guard) Covers(t Time) bool { return g == nil || g.since >= t || g.Holds() }
