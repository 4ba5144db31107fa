package cache

import (
	"context"
	"errors"
	"time"

	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/stamp"
)

// read is one key's way through the tiers.
type read struct {
	*Cache
	source loader.Loader // nil: none
	ctx    context.Context
	key    string
	noted  stamp.Stamp
	flight *flight.Flight[result] // nil for a refresh or a peek
	wish   wish                   // of the leader
	asked  int                    // number of the last question
	sent   l2.Instant             // before it was; before the first, when the read began
	waited bool

	unanswered error // of a glance before: Redis is not waited for twice

	floor    uint64 // the least version that the key takes, as far as L1 said
	outdated bool   // what was loaded is older than that, or than what it was to replace
	cleared  bool   // an absent result emptied the key, because negative caching is off
}

// through reads L1, asking for the lease, until there is an answer (steps 3-8).
// Whether an invalidation of the key is pending is asked after the stamp was
// taken: one that is queued later bumps it.
func (r *read) through() (Lookup, error) {
	if r.pending.Find(r.key) != nil {
		return r.pastL1()
	}
	var wait leaseWait
	defer wait.stop()
	for {
		r.sent, r.asked = r.l2.Now(), r.askNext()
		if r.unanswered != nil {
			return r.redisDown(r.unanswered)
		}
		reading, err := r.l1.Read(r.ctx, r.key, r.ask(r.source))
		if err != nil {
			return r.redisDown(err)
		}
		if r.policy.Type.Sole() {
			return r.only(reading, r.sent)
		}
		r.floor = reading.Floor
		switch r.understood(reading) {
		case l1.Hit:
			r.endWait(wait, leaseWaited)
			return r.fromL1(reading, r.sent), nil
		case l1.Leased:
			r.counts.leases[leaseGranted].Add(1)
			r.endWait(wait, leaseTakenOver)
			r.offerStale(reading.Stale)
			return r.load(reading.Token)
		case l1.Held:
			if r.source == nil {
				return Lookup{Kind: Unpopulated}, nil
			}
			if found, ok := r.stale(reading.Stale); ok && r.wish.takes(found) {
				return found, nil
			}
			r.offerStale(reading.Stale)
			r.waited = true
			again, err := r.pause(&wait, reading)
			if err != nil {
				return Lookup{}, err
			}
			if !again {
				r.endWait(wait, leaseTimedOut)
				return r.bypass(LeaseWait)
			}
		case l1.Unreadable:
			return r.reclaim(reading.Content)
		case l1.Newer:
			return r.bypass(NewerFormat)
		case l1.ForeignType:
			return r.bypass(ForeignContent)
		default:
			return r.unpopulated(r.sent), nil
		}
	}
}

// understood is the reading's kind, but for a value of another codec, which is
// as good as unreadable, and so is one that should have a digest.
func (c *Cache) understood(reading l1.Reading) l1.Kind {
	if reading.Kind != l1.Hit || reading.Entry.State != entry.Value {
		return reading.Kind
	}
	sealed := c.policy.Type == policy.Store || c.policy.Type == policy.VersionedStore
	if reading.Entry.Codec != codec.ID(c.policy.Codec) || sealed && reading.Entry.Digest == "" {
		return l1.Unreadable
	}
	return l1.Hit
}

// only answers from the one copy there is: what it does not hold does not exist, and
// what cannot be read is no answer.
func (r *read) only(reading l1.Reading, sent l2.Instant) (Lookup, error) {
	switch r.understood(reading) {
	case l1.Hit:
		return r.fromL1(reading, sent), nil
	case l1.Unreadable, l1.ForeignType:
		return Lookup{}, &CorruptError{r.key}
	case l1.Newer:
		return r.unknown(errNewer)
	default: // or what a namespace of another type left there
		return r.remember(Lookup{Kind: Absent, Source: FromL1}, sent), nil
	}
}

// ask takes a lease only where it can be used. What a value comes to is to be known before memory is taken for it.
func (c *Cache) ask(source loader.Loader) l1.Ask {
	return l1.Ask{Lease: source != nil, LeaseTTL: c.policy.LeaseTTL, MaxValueBytes: c.policy.Limits.MaxValueBytes}
}

// askRefresh takes the refresh token of a value that has no more than window left.
func (c *Cache) askRefresh(window time.Duration) l1.Ask {
	ask := c.ask(nil)
	ask.RefreshWindow = window
	return ask
}

// fromL1 answers with what L1 holds and keeps a copy under the stamp (step 4).
func (r *read) fromL1(reading l1.Reading, sent l2.Instant) Lookup {
	found := r.lookupOf(reading)
	if !r.rules.Load().Disabled {
		found.LocalTTL = r.store(r.copyFor(found, sent))
	}
	return found
}

// lookupOf is the answer that L1 gives.
func (r *read) lookupOf(reading l1.Reading) Lookup {
	return Lookup{Kind: kindOf(reading.Entry.State), Source: FromL1, Value: reading.Entry.Payload,
		ContentType: reading.Entry.ContentType, Version: reading.Entry.Version, Digest: reading.Entry.Digest,
		TTL: reading.Left, Waited: r.waited}
}

// copyFor makes a copy of what L1 holds for found.TTL from sent on; its life is
// counted from the moment the command was sent, never from the answer. A copy
// that begins inside the refresh window gets no refresh point: it would be
// reloaded at every hit.
func (r *read) copyFor(found Lookup, sent l2.Instant) *l2.Copy {
	left := found.TTL
	copy := &l2.Copy{Kind: found.Kind, Value: found.Value, Marks: found.marks(),
		L1Until: sent.Add(left), Until: sent.Add(min(left, r.localAge())), Asked: sent}
	if window := r.policy.RefreshWindow; window != policy.Off && left != Forever && left > window && r.Cache.loader != nil {
		copy.SetRefresh(sent.Add(left - window))
	}
	return copy
}

// localAge bounds a copy of what L1 holds, which is shorter while messages may be
// missing.
func (c *Cache) localAge() time.Duration {
	return min(c.rules.Load().MaxAge, c.feed.Reliance(c.l1.Channel()))
}

// store keeps a copy if the stamp allows and answers how long it lives.
func (r *read) store(copy *l2.Copy) time.Duration {
	now := r.l2.Now()
	if r.rules.Load().Disabled || copy.Until <= now || !r.l2.Store(r.key, r.noted, copy) {
		return 0
	}
	return copy.Until.Sub(now)
}

// unpopulated remembers in L2 alone that nobody has put the key; a negative
// entry in L1 would hide a later put.
func (r *read) unpopulated(sent l2.Instant) Lookup {
	return r.remember(Lookup{Kind: Unpopulated}, sent)
}

// remember keeps in L2 alone that L1 holds nothing.
func (r *read) remember(found Lookup, sent l2.Instant) Lookup {
	found.LocalTTL = r.store(&l2.Copy{Kind: found.Kind, Until: sent.Add(min(r.policy.AbsentTTL, r.localAge())), Asked: sent})
	return found
}

// redisDown answers without L1, or not at all (step 8).
func (r *read) redisDown(err error) (Lookup, error) {
	if r.ctx.Err() != nil {
		return Lookup{}, context.Cause(r.ctx)
	}
	if r.source == nil || r.policy.ReadFailure == policy.Error {
		return r.unknown(err)
	}
	if saidNo(err) && r.notices.refused.Due() { // one that is away is told by its client
		r.log.Warn("Redis rejected a read; loading from the source instead", "error", err)
	}
	return r.bypass(RedisDown)
}

// unknown is the answer of a read that could learn nothing; nothing is
// remembered of it.
func (c *Cache) unknown(err error) (Lookup, error) {
	if c.policy.UnknownRead == policy.AbsentUnknown {
		return Lookup{Kind: Absent}, nil
	}
	return Lookup{}, &ReadError{err}
}

// pastL1 reads a key whose value in L1 may be one that this instance has
// invalidated.
func (r *read) pastL1() (Lookup, error) {
	if r.source == nil {
		return r.unknown(errPending)
	}
	return r.bypass(PendingInvalidation)
}

// reclaim turns content that nobody can read into a lease (step 7).
func (r *read) reclaim(content string) (Lookup, error) {
	if r.source == nil {
		return Lookup{Kind: Unpopulated}, nil
	}
	token, ok, err := r.l1.Reclaim(r.ctx, r.key, content, r.policy.LeaseTTL, r.remains().TombstoneTTL)
	if err != nil {
		return r.redisDown(err)
	}
	if !ok {
		return r.bypass(ForeignContent)
	}
	r.counts.leases[leaseReclaimed].Add(1)
	if r.notices.unreadable.Due() {
		r.log.Warn("unreadable entry in Redis; replacing it with a loaded value")
	}
	return r.load(token)
}

// isLoaderFailure reports whether err is the tenant's doing.
func isLoaderFailure(err error) bool {
	var failure *loader.Error
	return errors.As(err, &failure)
}
