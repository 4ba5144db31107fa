package cache

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/striped"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/diagnosis/outbound"
	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/invalidation"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// Op is a kind of write, as metrics and errors name it.
type Op uint8

const (
	OpPut Op = iota
	OpInvalidate
	OpDelete
	OpEvict
	OpPurge
	OpAdd
	OpRemove
	OpReplace
	OpClear
	OpInvalidateTag
	OpInvalidatePrefix
	OpExpireTag
	opWords
)

func (o Op) String() string { return opNames[o] }

// opsOf are the writes that a namespace of each type has.
var opsOf = map[policy.Type][]Op{
	policy.Cache:          {OpPut, OpInvalidate, OpInvalidatePrefix},
	policy.VersionedCache: {OpPut, OpInvalidate, OpEvict, OpPurge, OpInvalidatePrefix},
	policy.Store:          {OpPut, OpDelete},
	policy.VersionedStore: {OpPut, OpDelete, OpPurge},
	policy.SetStore:       {OpAdd, OpRemove, OpReplace, OpClear},
}

// answersOf are what each source is expected to answer, which is there from the start.
var answersOf = [Sources][]Kind{FromNone: {Absent, Unpopulated}, FromL2: {Value, Absent, Unpopulated}, FromL1: {Value, Absent},
	FromLoader: {Value, Absent}, FromStale: {Value}}

var opNames = [opWords]string{"put", "invalidate", "delete", "evict", "purge", "add", "remove", "replace", "clear", "invalidate-tag", "invalidate-prefix", "expire-tag"}

const (
	kinds   = int(Unpopulated) + 1
	reasons = len(reasonNames)
)

// counts are a Cache's counters; each only grows but for waiters and forwards.
type counts struct {
	hits       striped.Counter // the hot ones: values from L2
	reads      [Sources][kinds]atomic.Uint64
	readErrors atomic.Uint64
	degraded   [reasons]atomic.Uint64
	expired    [len(graceNames)]atomic.Uint64
	suppressed suppressedCounts
	loads      loadCounts
	leases     leaseCounts
	fills      fillCounts
	writes     [opWords]writeCounts
	retries    atomic.Uint64
	rejected   atomic.Uint64 // writes that Redis answered with an error
	refreshes  refreshCounts
	waiters    atomic.Int64
	forwards   atomic.Int64 // running loads that are exempt from the limiter
}

func (c *counts) read(found *Lookup) {
	if found.Source == FromL2 && found.Kind == Value {
		c.hits.Add(1)
		return
	}
	c.reads[found.Source][found.Kind].Add(1)
}

// countHit counts a read that L2 has answered.
func (c *Cache) countHit(found *Lookup) {
	if c.http == nil {
		c.counts.read(found)
	}
}

// recordRead counts and times a read that L2 did not answer.
func (c *Cache) recordRead(item *Item, took time.Duration) {
	if c.http == nil {
		c.CountRead(&item.Lookup, item.Err)
	}
	c.observer.Read(item.Lookup.Source, took)
}

// CountAgain counts a finished read that many more times, because it answers as many more questions.
func (c *Cache) CountAgain(key string, item *Item, took time.Duration, times int) {
	for range times {
		c.keyStats.Read(key)
		if item.Lookup.Source == FromL2 {
			c.countHit(&item.Lookup)
		} else {
			c.recordRead(item, took)
		}
	}
}

// CountRead counts the outcome of a read. Call it only with Options.HTTP.
func (c *Cache) CountRead(found *Lookup, err error) {
	c.CountReadAs(found, err, func(why cause.Cause) cause.Cause { return why })
}

func (c *Cache) countOutcome(found *Lookup, err error) {
	if err != nil {
		c.counts.readErrors.Add(1)
	} else {
		c.counts.read(found)
	}
	if found.Grace != NoGrace {
		c.counts.expired[found.Grace].Add(1)
	}
}

// write counts one that was done, or that the key's state did not let be done, or
// that failed.
func (c *counts) write(op Op, done bool, err error) {
	switch writes := &c.writes[op]; {
	case done:
		writes.Applied.Add(1)
	case outcomeUnknown(err):
		writes.Unknown.Add(1)
	case err != nil && !saidNo(err) && !errors.Is(err, l1.ErrLate):
		writes.NotSent.Add(1)
	case saidNo(err):
		c.rejected.Add(1)
		writes.Refused.Add(1)
	default:
		writes.Refused.Add(1)
	}
}

// opOf returns the write that sends an invalidation of the given kind.
func opOf(kind invalidation.Kind) Op {
	switch kind {
	case invalidation.KindTag:
		return OpInvalidateTag
	case invalidation.KindTagExpiry:
		return OpExpireTag
	case invalidation.KindPrefix:
		return OpInvalidatePrefix
	}
	return OpInvalidate
}

func (c *counts) retry(kind invalidation.Kind, err error) {
	c.retries.Add(1) // first, so that Stats never takes a retry for a caller's write
	c.write(opOf(kind), err == nil, err)
}

func (c *Cache) recordFill(reply l1.Filled, err error) {
	switch {
	case err == nil && reply.Stored:
		c.counts.fills.Stored.Add(1)
		return
	case err == nil:
		c.counts.fills.Refused.Add(1)
	default:
		c.counts.fills.Failed.Add(1)
		if c.notices.unstored.Due() {
			c.log.Warn("loaded value could not be stored in Redis", "error", err)
		}
	}
	c.counts.degraded[FillRefused].Add(1)
}

// recordLoad counts and times the load of one key, and reports a failure to the Observer.
// returned is the loader's own error.
func (l *load) recordLoad(took time.Duration, returned error) {
	outcome, err := l.outcome(), l.Err
	status := httpvalue.MetaOf(l.Lookup.Value, l.Lookup.ContentType).Status
	if outcome == &l.counts.loads.Value && (httpvalue.IsServerError(status) || l.keepsOld) {
		outcome, err = &l.counts.loads.Failed, loader.Failf("the response has status %d", status)
	}
	if outcome == &l.counts.loads.Rejected { // the loader did not run
		outcome.Add(1)
		return
	}
	if !l.isPass() {
		outcome.Add(1)
		l.observer.Load(took)
	}
	if l.overdue {
		l.observer.LoadFailed(l.ctx, l.key, outbound.KeepNote(returned, l.timeoutError()))
	} else if err != nil && outcome != &l.counts.loads.Canceled {
		l.observer.LoadFailed(l.ctx, l.key, err)
	}
}

// outcome returns the counter for the load's result.
func (l *load) outcome() *atomic.Uint64 {
	failure, ofLoader := errors.AsType[*loader.Error](l.Err)
	switch loads := &l.counts.loads; {
	case l.overdue:
		return &loads.TimedOut
	case l.Lookup.Kind == Absent:
		return &loads.Absent
	case l.Err == nil:
		return &loads.Value
	case errors.Is(l.Err, context.Canceled), errors.Is(l.Err, flight.ErrAbandoned):
		return &loads.Canceled
	case errors.As(l.Err, new(*OverloadedError)), errors.Is(l.Err, loader.ErrHostResources):
		return &loads.Rejected
	case ofLoader && failure.Kind == loader.Limited:
		return &loads.Limited
	case ofLoader && failure.Kind == loader.TimedOut:
		return &loads.TimedOut
	case ofLoader && failure.Kind == loader.Retry:
		return &loads.Retry
	default:
		return &loads.Failed
	}
}

// Stats are a namespace's figures in this process, by the words that metrics
// use.
type Stats struct {
	Reads                      map[[2]string]uint64 // source, outcome
	Degraded                   map[string]uint64    // reason
	Loads                      map[string]uint64    // outcome
	Leases                     map[string]uint64    // outcome
	Fills                      map[string]uint64    // outcome
	Writes                     map[[2]string]uint64 // op, outcome
	Retries                    uint64               // those of Writes that the cache sent by itself
	RejectedWrites             uint64               // those of the refused Writes that Redis answered with an error, as when it is full
	Refreshes                  map[string]uint64    // outcome
	Resets                     map[string]uint64    // cause
	Sent, Received             uint64               // invalidations
	Dropped                    uint64               // invalidations given up
	Pending                    int                  // invalidations tried again
	LoadsInFlight, LoadsQueued int
	Waiters                    int
	L2Entries                  int
	L2Bytes                    int64
	L2Evictions                uint64
	L2Renewals                 uint64

	Expired     map[string]uint64 // reads answered with an expired value, by Grace
	Suppressed  map[string]uint64 // loads that were not started, by reason
	CircuitOpen bool
}

// Stats reads the figures.
func (c *Cache) Stats() Stats {
	n, frames := &c.counts, &c.tiers.Counts
	tier := c.l2.Stats()
	running, queued := c.limiter.Usage()
	s := Stats{
		Reads:    map[[2]string]uint64{},
		Degraded: map[string]uint64{},
		Loads:    n.loads.Snapshot(), Leases: n.leases.Snapshot(),
		Fills: n.fills.Snapshot(), Refreshes: n.refreshes.Snapshot(),
		Writes: map[[2]string]uint64{}, Resets: frames.Resets(),
		Sent: frames.Sent.Load(), Received: frames.Received.Load(),
		Dropped: c.tiers.Retrier.Dropped(), Pending: c.pending.Len(),
		LoadsInFlight: running + int(n.forwards.Load()), LoadsQueued: queued, Waiters: int(n.waiters.Load()),
		L2Entries: tier.Entries, L2Bytes: tier.Bytes, L2Evictions: tier.Evicted, L2Renewals: tier.Renewed,
		Expired: map[string]uint64{}, Suppressed: n.suppressed.Snapshot(), CircuitOpen: c.breaker.Open(),
	}
	for grace := GraceRevalidating; int(grace) < len(graceNames); grace++ {
		s.Expired[grace.String()] = n.expired[grace].Load()
	}
	for source := range n.reads {
		for kind := range n.reads[source] {
			if count := n.reads[source][kind].Load(); count > 0 || slices.Contains(answersOf[source], Kind(kind)) {
				s.Reads[[2]string{sourceNames[source], Kind(kind).String()}] = count
			}
		}
	}
	s.Reads[[2]string{FromL2.String(), Value.String()}] = n.hits.Load()
	s.Reads[[2]string{FromNone.String(), "error"}] = n.readErrors.Load()
	for reason := RedisDown; int(reason) < reasons; reason++ {
		s.Degraded[reason.String()] = n.degraded[reason].Load()
	}
	ops := opsOf[c.policy.Type]
	if c.policy.Tags {
		ops = append(slices.Clip(ops), OpInvalidateTag, OpExpireTag)
	}
	for _, op := range ops {
		for outcome, count := range n.writes[op].Snapshot() {
			s.Writes[[2]string{opNames[op], outcome}] = count
		}
	}
	s.Retries = n.retries.Load()
	s.RejectedWrites = n.rejected.Load()
	return s
}
