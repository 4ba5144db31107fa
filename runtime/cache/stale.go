package cache

import (
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/stamp"
)

// staleTTL is how long a value may be shown on after an invalidation, 0 for not
// at all, as where nobody loads another.
func (c *Cache) staleTTL() time.Duration {
	if c.policy.Type.Sole() {
		return 0
	}
	return max(c.policy.StaleTTL, 0)
}

// remains are what an invalidated value leaves behind.
func (c *Cache) remains() l1.Remains {
	r := l1.Remains{StaleTTL: c.staleTTL()}
	if c.policy.Type.Versioned() {
		r.TombstoneTTL = c.policy.TombstoneTTL
	}
	return r
}

// ownWrites is when this instance last wrote on each stripe, on L2's clock: for
// stale-ttl after that it shows nobody a stale value there, so that its readers
// see its writes (I14).
type ownWrites struct {
	stripes atomic.Pointer[[stamp.Stripes]atomic.Int64] // 32 KiB, allocated by the first write
}

func (w *ownWrites) record(s stamp.Stamp, at l2.Instant) {
	if w.stripes.Load() == nil {
		w.stripes.CompareAndSwap(nil, new([stamp.Stripes]atomic.Int64))
	}
	w.stripes.Load()[s.Stripe()].Store(int64(at))
}

// last returns 0 if the stripe was never written.
func (w *ownWrites) last(s stamp.Stamp) int64 {
	if stripes := w.stripes.Load(); stripes != nil {
		return stripes[s.Stripe()].Load()
	}
	return 0
}

// wroteNow notes a write of this instance, before its second bump: a read that
// comes after that sees the note.
func (c *Cache) wroteNow(key string) {
	c.wrote.record(c.stamps.Note(key), c.l2.Now())
}

// stale is the answer that a stale copy gives to those who would otherwise wait;
// ok is false where it must not be shown. Copies that were left under a longer stale-ttl
// live on in L1. An own write counts from the moment of the question: the answer may have
// been so long on its way that the copy has ended.
func (r *read) stale(copy *l1.Copy) (found Lookup, ok bool) {
	if copy == nil || copy.Age >= r.staleTTL() || copy.Entry.Codec != codec.ID(r.policy.Codec) {
		return Lookup{}, false
	}
	wrote := r.wrote.last(r.stamp)
	if wrote != 0 && r.sent.Sub(l2.Instant(wrote)) < r.staleTTL() {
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
