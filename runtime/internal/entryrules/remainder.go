package entryrules

import (
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

// Remainder returns what must stay of an entry that can never be served again. It reports false for any
// other entry, and for one that is being loaded (I28).
func (r *Rules) Remainder(o *l1.Outline, obsolete bool) (remainder entry.Entry, ok bool) {
	e := &o.Entry
	if e.Token != (entry.Token{}) && !e.Token.IsPause() && o.Now-e.IssuedAt < r.Policy.LeaseTTL.Milliseconds() {
		return entry.Entry{}, false
	}
	remainder = entry.Entry{State: entry.Tombstone}
	if e.FloorUntil > o.Now {
		remainder.Floor, remainder.FloorUntil = e.Floor, e.FloorUntil
	}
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
