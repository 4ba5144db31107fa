package cache

import (
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// stale is the answer that a stale copy gives to those who would otherwise wait;
// ok is false where it must not be shown. Copies that were left under a longer stale-ttl
// live on in L1. An own write counts from the moment of the question: the answer may have
// been so long on its way that the copy has ended.
func (r *read) stale(copy *l1.Copy) (found Lookup, ok bool) {
	if copy == nil || copy.Age >= r.rules.StaleTTL() || !r.rules.Reads(copy.Entry.Codec) {
		return Lookup{}, false
	}
	if !r.mayGet(r.key, copy.Entry.Payload, copy.Entry.ContentType, r.callerLoader != nil) {
		return Lookup{}, false
	}
	wrote := r.tiers.LastWrite(r.stamp)
	if wrote != 0 && r.sent.Sub(wrote) < r.rules.StaleTTL() {
		return Lookup{}, false
	}
	return Lookup{Kind: Value, Source: FromStale, Value: copy.Entry.Payload, ContentType: copy.Entry.ContentType,
		Version: copy.Entry.Version, StaleFor: copy.Age}, true
}

// offerStale shows a stale copy to the waiters of the flight; its leader loads,
// or goes on waiting.
func (r *read) offerStale(copy *l1.Copy) {
	if found, ok := r.stale(copy); ok && r.flight != nil {
		res := r.result(&Item{Lookup: found})
		res.basis = r.basisOf(&copy.Entry)
		r.group().Offer(r.flight, res)
	}
}

func (r *read) acceptsStale(found Lookup) bool {
	return r.maxStale != policy.Off && (r.maxStale == 0 || found.StaleFor <= r.maxStale)
}
