package entryrules

import (
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

// Remainder returns what must stay of an entry that can never be served again. It reports false for any
// other entry, and for one that is being loaded (I28).
func (r *Rules) Remainder(o *l1.Outline, obsolete bool) (remainder entry.Entry, ok bool) {
	e := &o.Entry
	if r.isBeingLoaded(o) {
		return entry.Entry{}, false
	}
	remainder = floorOf(o)
	switch {
	case e.State == entry.Negative && e.Until <= o.Now: // it has no value, and may be a remainder
		return entry.Entry{}, false
	case e.State == entry.Value && o.Now-e.Until >= r.MaxGrace().Milliseconds():
		if e.RetainedUntil > o.Now { // dependents need only its identity (I26)
			remainder.State, remainder.RetainedUntil = entry.Negative, e.RetainedUntil
			remainder.Version, remainder.WriteID = e.Version, e.WriteID
		}
	case !obsolete:
		return entry.Entry{}, false
	case r.Policy.Type.Versioned() && e.Version > 0: // as a reclaim would (I15)
		remainder.Floor = max(remainder.Floor, e.Version)
		remainder.FloorUntil = max(remainder.FloorUntil, o.Now+r.Policy.TombstoneTTL.Milliseconds())
	}
	return remainder, true
}

// Evicted returns what must stay of an entry that is evicted although it could be served. It reports false
// for one that is being loaded, and if the remainder would keep most of the space (I28).
func (r *Rules) Evicted(o *l1.Outline) (remainder entry.Entry, ok bool) {
	e := &o.Entry
	remainder = floorOf(o)
	// The entry keeps older versions out until it ends, so its tombstone need not last longer (I15).
	ends := min(e.Until+r.MaxGrace().Milliseconds(), o.Now+r.Policy.TombstoneTTL.Milliseconds())
	if r.Policy.Type.Versioned() && e.Version > 0 && ends > o.Now {
		remainder.Floor = max(remainder.Floor, e.Version)
		remainder.FloorUntil = max(remainder.FloorUntil, ends)
	}
	return remainder, !r.isBeingLoaded(o) && 2*o.Gain(&remainder) >= o.Size
}

func (r *Rules) isBeingLoaded(o *l1.Outline) bool {
	e := &o.Entry
	return e.Token != (entry.Token{}) && !e.Token.IsPause() && o.Now-e.IssuedAt < r.Policy.LeaseTTL.Milliseconds()
}

// floorOf returns a tombstone with the floor that the entry has, if any.
func floorOf(o *l1.Outline) entry.Entry {
	if o.Entry.FloorUntil <= o.Now {
		return entry.Entry{State: entry.Tombstone}
	}
	return entry.Entry{State: entry.Tombstone, Floor: o.Entry.Floor, FloorUntil: o.Entry.FloorUntil}
}
