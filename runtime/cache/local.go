package cache

import (
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/policy"
)

// fromCopy fills in a zero Lookup.
func (found *Lookup) fromCopy(copy *l2.Copy, now l2.Instant) {
	found.Kind, found.Source, found.Value = copy.Kind, FromL2, copy.Value
	found.LocalTTL, found.Age = copy.Until.Sub(now), now.Sub(copy.Asked)
	if m := copy.Marks; m != nil {
		found.ContentType, found.Version, found.Digest, found.Derived = m.ContentType, m.Version, m.Digest, m.Derived
	}
	if copy.Degraded {
		found.Degraded = FillRefused
	}
	if copy.L1Until > now {
		found.TTL = copy.L1Until.Sub(now)
	}
}

// marks are those of a copy of the answer.
func (found *Lookup) marks() *l2.Marks {
	return l2.NewMarks(found.ContentType, found.Version, found.Digest)
}

// lookupOf converts an L1 hit.
func lookupOf(hit *l1.Reading) Lookup {
	e := &hit.Entry
	return Lookup{Kind: kindOf(e.State), Source: FromL1, Value: e.Payload, ContentType: e.ContentType,
		Version: e.Version, Digest: e.Digest, TTL: hit.Left}
}

func kindOf(s entry.State) Kind {
	if s == entry.Negative {
		return Absent
	}
	return Value
}

// localEntry builds the L2 entry for a result that is in L1, and which it must not
// outlive (I11). An entry that is already inside the refresh window gets no refresh
// time, because every hit would reload it.
func (r *read) localEntry(found *Lookup) *l2.Copy {
	ttl := found.TTL
	local := &l2.Copy{Kind: found.Kind, Value: found.Value, Marks: found.marks(),
		Asked: r.sent, L1Until: r.sent.Add(ttl), Until: r.sent.Add(min(ttl, r.tiers.Registry.MaxAge(r.tiers.MaxAge(), r.basis.witnesses)))}
	if window := r.policy.RefreshWindow; window != policy.Off && ttl != Forever && ttl > window && r.loader != nil {
		local.SetRefresh(r.sent.Add(ttl - window))
	}
	return local
}

// storeHit caches and returns an L1 hit.
func (r *read) storeHit(hit *l1.Reading) Lookup {
	found := lookupOf(hit)
	r.basis = r.basisOf(&hit.Entry)
	if !r.tiers.Local().Disabled { // saves an allocation
		r.store(&found, r.localEntry(&found))
	}
	return found
}

// storeMiss caches an L1 miss in L2 only. A negative entry in L1 would hide a later put.
func (r *read) storeMiss(found Lookup) Lookup {
	r.basis.inL1 = true
	r.store(&found, &l2.Copy{Kind: found.Kind, Asked: r.sent, Until: r.sent.Add(min(r.policy.AbsentTTL, r.tiers.MaxAge()))})
	return found
}

// storeDegraded briefly caches a loaded result that is not in L1 (I11), unless its
// version is known to be outdated (I15).
func (l *load) storeDegraded() {
	belowFloor := l.value.Versions && l.value.Version != 0 && l.value.Version < l.floor
	if l.outdated || belowFloor {
		return
	}
	found, ttl := &l.Lookup, min(l.value.TTL, l.tiers.Local().DegradedMaxAge)
	l.store(found, &l2.Copy{Kind: found.Kind, Degraded: true, Value: found.Value, Marks: found.marks(),
		Asked: l.sent, Until: l.l2.Now().Add(ttl)})
}
