package cache

import (
	"context"
	"errors"

	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// missingFromStore answers a read without a hit when Redis has the only copy of the
// data. Unreadable content must not be reported as absent.
func (r *read) missingFromStore(kind l1.Kind) (Lookup, error) {
	switch kind {
	case l1.Unreadable, l1.ForeignType:
		return Lookup{}, &CorruptError{r.key}
	case l1.Newer:
		return r.unknown(errNewer)
	default: // a miss, or a lease left by a namespace of another type
		return r.storeMiss(Lookup{Kind: Absent, Source: FromL1}), nil
	}
}

const typeConflict = "Redis holds a store's value or another Redis type under the key, although this namespace is a cache here; " +
	"give the two namespaces different names, or run purge if the store no longer exists"

var errStoreValue = &InvalidError{What: "key", Text: typeConflict}

// noteStoreValue reports that a cache has left a store's value alone (I43).
func (c *Cache) noteStoreValue() {
	if c.notices.conflicting.Due() {
		c.warn("a key is not cached: " + typeConflict)
	}
}

// readFailed handles an error from L1.
func (l *load) readFailed(err error) {
	switch {
	case errors.Is(err, l1.ErrTooMuch):
		l.finish(Lookup{}, TooMuch(l.policy.Limits.MaxBatchBytes))
	case err == errPending:
		l.withoutL1(PendingInvalidation, err)
	case l.flight != nil && l.ctx.Err() != nil:
		l.finish(Lookup{}, context.Cause(l.ctx))
	default:
		l.withoutL1(RedisDown, err)
	}
}

// withoutL1 falls back to the loader if there is one and the policy allows it.
func (l *load) withoutL1(reason Reason, err error) {
	switch {
	case l.mode == modeRefresh:
		l.finish(Lookup{}, err)
	case l.source() == nil, reason == RedisDown && l.policy.ReadFailure == policy.Error:
		l.finish(l.unknown(err))
	default:
		if saidNo(err) && l.notices.refused.Due() { // the Redis client logs outages
			l.log.Warn("Redis rejected a read; loading from the source instead", "error", err)
		}
		if l.sent == 0 { // without an L1 read, the result's age counts from now
			l.sent = l.l2.Now()
		}
		l.bypass(reason)
	}
}

// unknown applies the unknown-read policy. Its result is never cached.
func (c *Cache) unknown(err error) (Lookup, error) {
	if c.policy.UnknownRead == policy.AbsentUnknown {
		return Lookup{Kind: Absent}, nil
	}
	return Lookup{}, &ReadError{err}
}

// reclaim replaces unreadable content with a lease (I6). That takes a round trip per
// key, so a key leaves its batch and starts over as a single read.
func (l *load) reclaim(content string) {
	if l.batch {
		l.leaveBatch()
		return
	}
	token, ok, err := l.l1.Reclaim(l.ctx, l.key, content, l.policy.LeaseTTL, l.rules.Remains().TombstoneTTL)
	switch {
	case err != nil:
		l.readFailed(err)
	case !ok:
		l.bypass(ForeignContent)
	default:
		l.counts.leases.Reclaimed.Add(1)
		if l.notices.unreadable.Due() {
			l.log.Warn("unreadable entry in Redis; replacing it with a loaded value")
		}
		l.loadUnder(&l1.Reading{Kind: l1.Leased, Token: token})
	}
}
