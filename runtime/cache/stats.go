package cache

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// Observer is told how long things took; its methods must be quick. Hits in L2
// are counted only, not timed.
type Observer interface {
	Read(source Source, took time.Duration)
	Load(took time.Duration)
	// Waited is told how long a reader waited for another instance's load.
	Waited(took time.Duration)
}

type noObserver struct{}

func (noObserver) Read(Source, time.Duration) {}
func (noObserver) Load(time.Duration)         {}
func (noObserver) Waited(time.Duration)       {}

// The words of the counters, in the order of their numbers.
const (
	leaseGranted = iota
	leaseWaited
	leaseTakenOver
	leaseTimedOut
	leaseReleased
	leaseReclaimed
	leaseWords
)

const (
	fillStored = iota
	fillRefused
	fillFailed
	fillWords
)

const (
	loadValue = iota
	loadAbsent
	loadRetry
	loadFailed
	loadLimited
	loadTimedOut
	loadRejected
	loadCanceled
	loadWords
)

const (
	refreshLoaded = iota
	refreshFollowed
	refreshGone
	refreshFailed
	refreshWords
)

const (
	writeApplied = iota
	writeRefused
	writeNotSent
	writeUnknown
	writeWords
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
	opWords
)

func (o Op) String() string { return opNames[o] }

// opsOf are the writes that a namespace of each type has.
var opsOf = map[policy.Type][]Op{
	policy.Cache:          {OpPut, OpInvalidate},
	policy.VersionedCache: {OpPut, OpInvalidate, OpEvict, OpPurge},
	policy.Store:          {OpPut, OpDelete},
	policy.VersionedStore: {OpPut, OpDelete, OpPurge},
	policy.SetStore:       {OpAdd, OpRemove, OpReplace, OpClear},
}

// answersOf are what each source is expected to answer, which is there from the start.
var answersOf = [Sources][]Kind{FromNone: {Absent, Unpopulated}, FromL2: {Value, Absent, Unpopulated}, FromL1: {Value, Absent},
	FromLoader: {Value, Absent}, FromStale: {Value}}

var (
	leaseNames   = [leaseWords]string{"granted", "waited", "taken-over", "timed-out", "released", "reclaimed"}
	fillNames    = [fillWords]string{"stored", "refused", "failed"}
	loadNames    = [loadWords]string{"value", "absent", "retry", "error", "limit", "timeout", "rejected", "canceled"}
	refreshNames = [refreshWords]string{"loaded", "followed", "gone", "failed"}
	writeNames   = [writeWords]string{"applied", "refused", "not-sent", "unknown"}
	opNames      = [opWords]string{"put", "invalidate", "delete", "evict", "purge", "add", "remove", "replace", "clear"}
	resetCauses  = [...]channel.Cause{channel.Subscribed, channel.Heartbeat, channel.BadFrame, channel.Audit, channel.Manual}
)

const (
	kinds   = int(Unpopulated) + 1
	reasons = int(PendingInvalidation) + 1
)

// counts are a Cache's counters; each only grows but for waiters.
type counts struct {
	hits       striped // the hot ones: values from L2
	reads      [Sources][kinds]atomic.Uint64
	readErrors atomic.Uint64
	degraded   [reasons]atomic.Uint64
	loads      [loadWords]atomic.Uint64
	leases     [leaseWords]atomic.Uint64
	fills      [fillWords]atomic.Uint64
	writes     [opWords][writeWords]atomic.Uint64
	refreshes  [refreshWords]atomic.Uint64
	resets     [len(resetCauses)]atomic.Uint64
	sent       atomic.Uint64
	received   atomic.Uint64
	dropped    atomic.Uint64
	waiters    atomic.Int64
}

// striped is a counter that many cores add to without sharing a cache line.
type striped [1 << stripeBits]struct {
	n atomic.Uint64
	_ [56]byte
}

const stripeBits = 5

// add chooses by where the goroutine's stack is, so that a line stays with one core for a
// while. Chosen by chance, every line would wander between all of them.
func (s *striped) add() {
	var here byte
	stack := uint64(uintptr(unsafe.Pointer(&here))) >> 11 // none is smaller than 2 KiB
	s[stack*0x9e3779b97f4a7c15>>(64-stripeBits)].n.Add(1)
}

func (s *striped) sum() uint64 {
	var sum uint64
	for i := range s {
		sum += s[i].n.Load()
	}
	return sum
}

func (c *counts) read(found *Lookup) {
	if found.Source == FromL2 && found.Kind == Value {
		c.hits.add()
		return
	}
	c.reads[found.Source][found.Kind].Add(1)
}

func (c *counts) readOutcome(found *Lookup, err error) {
	if err != nil {
		c.readErrors.Add(1)
		return
	}
	c.read(found)
}

func (c *counts) reset(cause channel.Cause) {
	for i, known := range resetCauses {
		if known == cause {
			c.resets[i].Add(1)
		}
	}
}

// write counts one that was done, or that the key's state did not let be done, or
// that failed.
func (c *counts) write(op Op, done bool, err error) {
	outcome := writeApplied
	switch {
	case done:
	case outcomeUnknown(err):
		outcome = writeUnknown
	case err != nil && !saidNo(err) && !errors.Is(err, l1.ErrLate):
		outcome = writeNotSent
	default:
		outcome = writeRefused
	}
	c.writes[op][outcome].Add(1)
}

// countUnbegun counts the load of a key for which no place was found.
func (c *Cache) countUnbegun(err error) { c.counts.loads[loadOutcome(loaded{}, err)].Add(1) }

// observeLoad counts and times the load of one key by how it ended.
func (c *Cache) observeLoad(began time.Time, loaded loaded, err error) {
	outcome := loadOutcome(loaded, err)
	c.counts.loads[outcome].Add(1)
	if outcome == loadRejected { // together with those it was gathered with
		return
	}
	c.observer.Load(time.Since(began))
	c.tellFailure(outcome, err)
}

// tellFailure leaves out loads that nobody wanted any more.
func (c *Cache) tellFailure(outcome int, err error) {
	switch {
	case outcome == loadValue, outcome == loadAbsent, outcome == loadCanceled:
		return
	case outcome == loadTimedOut && !isLoaderFailure(err):
		err = &LoadTimeoutError{c.policy.Loads.Timeout}
	}
	c.failed(err)
}

func loadOutcome(loaded loaded, err error) int {
	failure, ofLoader := errors.AsType[*loader.Error](err)
	switch {
	case loaded.late:
		return loadTimedOut
	case err == nil && loaded.State == entry.Negative:
		return loadAbsent
	case err == nil:
		return loadValue
	case errors.Is(err, errOverdue):
		return loadTimedOut
	case errors.Is(err, context.Canceled), errors.Is(err, flight.ErrAbandoned):
		return loadCanceled
	case errors.As(err, new(*OverloadedError)), errors.Is(err, loader.ErrHostResources):
		return loadRejected
	case !ofLoader:
		return loadFailed
	}
	switch failure.Kind {
	case loader.Limited:
		return loadLimited
	case loader.TimedOut:
		return loadTimedOut
	case loader.Retry:
		return loadRetry
	default:
		return loadFailed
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
}

// Stats reads the figures.
func (c *Cache) Stats() Stats {
	n := &c.counts
	tier := c.l2.Stats()
	running, queued := c.places.now()
	s := Stats{
		Reads:    map[[2]string]uint64{},
		Degraded: map[string]uint64{},
		Loads:    named(loadNames[:], n.loads[:]), Leases: named(leaseNames[:], n.leases[:]),
		Fills: named(fillNames[:], n.fills[:]), Refreshes: named(refreshNames[:], n.refreshes[:]),
		Writes: map[[2]string]uint64{}, Resets: map[string]uint64{},
		Sent: n.sent.Load(), Received: n.received.Load(),
		Dropped: n.dropped.Load(), Pending: c.pending.Len(),
		LoadsInFlight: running, LoadsQueued: queued, Waiters: int(n.waiters.Load()),
		L2Entries: tier.Entries, L2Bytes: tier.Bytes, L2Evictions: tier.Evicted,
	}
	for source := range n.reads {
		for kind := range n.reads[source] {
			if count := n.reads[source][kind].Load(); count > 0 || slices.Contains(answersOf[source], Kind(kind)) {
				s.Reads[[2]string{sourceNames[source], Kind(kind).String()}] = count
			}
		}
	}
	s.Reads[[2]string{FromL2.String(), Value.String()}] = n.hits.sum()
	s.Reads[[2]string{FromNone.String(), "error"}] = n.readErrors.Load()
	for reason := RedisDown; int(reason) < reasons; reason++ {
		s.Degraded[reason.String()] = n.degraded[reason].Load()
	}
	for _, op := range opsOf[c.policy.Type] {
		for outcome := range n.writes[op] {
			s.Writes[[2]string{opNames[op], writeNames[outcome]}] = n.writes[op][outcome].Load()
		}
	}
	for i, cause := range resetCauses {
		s.Resets[string(cause)] = n.resets[i].Load()
	}
	return s
}

func named(names []string, counters []atomic.Uint64) map[string]uint64 {
	m := make(map[string]uint64, len(names))
	for i, name := range names {
		m[name] = counters[i].Load()
	}
	return m
}
