package cache

// This file has the loads for one reader, whose responses are not expected to be shared. They run in
// parallel and take no lease, but have the limits, the circuit breaker and the metrics of any load.
//
// If a result can be stored after all, it replaces the pass marker that the reader has found (I42). The
// marker takes the place of the lease: it was stored before the load began, and every invalidation
// destroys it. So a load that stays uncacheable costs Redis nothing.

import (
	"context"

	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/internal/witness"
	"github.com/cocache/cocache/runtime/l1"
)

// ReadAlone loads a key for this caller alone, whatever the tiers hold. marker is an HTTP response or pass
// marker that an earlier read of the key has returned, or "". The result is stored only in its place,
// and only if it is no marker itself. Errors are those of Get.
func (c *Cache) ReadAlone(ctx context.Context, key, marker string) (Lookup, error) {
	reads, items := []read{{Cache: c, key: key, mode: modeAlone}}, make([]Item, 1)
	if marker != "" {
		reads[0].marker = httpvalue.BeforeBody(marker, httpvalue.ContentType)
	}
	c.fetch(ctx, reads, items)
	return items[0].Lookup, items[0].Err
}

// isPersonal reports whether only the reader who has caused the load may get its result.
func (res *result) isPersonal() bool {
	return httpvalue.MetaOf(res.Lookup.Value, res.Lookup.ContentType).Flags&httpvalue.FlagPersonal != 0
}

// isPass reports whether the load only relays a client's request to an origin. Like the other requests that
// bypass an HTTP cache, it is neither held back nor counted as a load.
func (l *load) isPass() bool { return l.mode == modeAlone && l.isForward() }

// beginAlone takes the place of step 3.
func (l *load) beginAlone() {
	l.takeStamp()
	l.markSent(l.l2.Now())
	l.advance(stepLoad)
}

// claimMarker precedes step 5. The result is not stored unless the load gets the marker's refresh token.
func (l *load) claimMarker(ctx context.Context) {
	isResponse := httpvalue.MetaOf(l.Lookup.Value, l.Lookup.ContentType).Kind.IsResponse()
	if l.marker == "" || l.Err != nil || l.noStore || l.overdue || !isResponse {
		l.noStore = true
		return
	}
	l.noStore = !l.takeMarkerToken(ctx)
	if l.noStore {
		l.l2.Drop(l.key, l.stamp) // the marker is gone, or another load is replacing it
	}
}

func (l *load) takeMarkerToken(ctx context.Context) bool {
	if l.pending.Find(l.key) != nil || l.lagging() != nil { // I13
		return false
	}
	prefixes, err := l.tiers.CurrentPrefixes(ctx)
	if err != nil {
		return false
	}
	replies := make([]l1.Outcome, 1)
	reply, found := &replies[0], &replies[0].Reading
	ask := l1.Ask{LeaseTTL: l.policy.LeaseTTL, MaxValueBytes: l.policy.Limits.MaxValueBytes, RefreshWindow: Forever}
	*found, reply.Err = l.l1.Read(ctx, l.key, ask)
	witness.ApplyRecord(prefixes, l.key, reply)
	l.verifier.Verify(ctx, replies)
	if !found.Granted() {
		return false
	}
	isSame := httpvalue.BeforeBody(found.Entry.Payload, found.Entry.ContentType) == l.marker
	if reply.Err != nil || found.Kind != l1.Hit || !isSame {
		l.declineRefresh(found.Token)
		return false
	}
	l.token, l.leased = found.Token, true
	l.mark = l.markOf(prefixes, l.key)
	l.markResult()
	return true
}
