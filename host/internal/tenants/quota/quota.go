// Package quota enforces storage.max-bytes, the soft limit on what a namespace keeps in Redis.
//
// An exact counter is impractical, because expiry and eviction would not update it. Instead, Redis
// holds an estimate per namespace. Every instance adds the bytes that it admits, and a periodic scan
// by one instance replaces the estimate with what is really stored.
//
// An instance admits at most one step (1/32 of the quota) and one write before it must report them
// and read the new estimate. That bounds the overshoot at any write rate. It also reads the estimate
// before the first write after a pause, so an idle namespace needs no polling.
//
// A store refuses what does not fit. A cache evicts:
//
//   - When a scan measures it at 7/8 of its quota, that scan evicts down to 3/4. Entries that can never be
//     served go first, and then those with the largest product of age and size.
//   - If it is filling fast, both marks are lower, by up to 1/4 of the quota: by twice what was admitted
//     during the scan, plus what the scanning instance has refused since its last one. The next scan then
//     waits only as long as this one has worked.
//   - A write that outruns the scans is still refused, so the bound on overshoot holds.
//   - Tombstones, tags, leases and deployed code are not evicted. If they take most of the quota, entries
//     keep 1/4 of it. A suspended cache evicts nothing that could be served, because it cannot refill.
//   - A versioned entry leaves a tombstone until it would have expired, for at most tombstone-ttl. It
//     stays if its value is smaller than that tombstone.
package quota

import (
	"context"
	_ "embed"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/tenants/eviction"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/l1"
)

const (
	steps = 32
	// maxEstimateAge is how long after it was read an estimate may decide a write or a scan.
	maxEstimateAge = 2 * time.Second
	// maxRefusalAge is how long after it was read an estimate may refuse a write. A scan may have made room since.
	maxRefusalAge = 50 * time.Millisecond
	// retryDelay is how long writes do not wait for a report after one has failed.
	retryDelay = time.Second
)

var (
	//go:embed usage.lua
	usageSource string
	usageScript = l1.NewRecordScript("storage-usage", usageSource)
)

// Redis is the part of *l1.Client that quotas use.
type Redis interface {
	records.Redis
	eviction.Redis
	FreeUnusedTags(ctx context.Context, namespaces []string) error
}

// Gate keeps caches from filling Redis; *capacity.Monitor implements it.
type Gate interface {
	// Reserve, TryReserve and HasRoom are those of cache.Options.
	Reserve(bytes int64) error
	TryReserve(bytes int64) bool
	HasRoom(bytes int64) bool
}

// Quota is the limit of one namespace in one configuration. It is safe for concurrent use.
type Quota struct {
	// Evict frees space in a cache, and is nil for a store. It must be set before a Monitor sees the Quota.
	Evict eviction.Func
	// HasTags reports that the namespace may have tags, which can outlast their entries. It is set with Evict.
	HasTags bool
	// Gate can refuse a cache's write that fits in the quota. It is set with Evict, and may be nil.
	Gate Gate

	maxBytes int64
	*meter
}

// meter is this instance's view of a namespace's storage. It outlives reloads.
type meter struct {
	redis     Redis
	namespace string
	openedAt  time.Time

	mu         sync.Mutex // guards the fields below
	shared     estimate
	unreported int64         // admitted here and not yet part of shared
	exchanging chan struct{} // closed when the running exchange ends; nil if there is none
	syncedAt   time.Time
	failedAt   time.Time
	refusedAt  time.Time
	refused    uint64

	refusedBytes int64     // since this instance's last scan, of writes for which an eviction can make room
	lead         int64     // how far that scan has lowered the marks
	cleanedAt    time.Time // when the last cleanup began
	nextCleanup  time.Time // none begins earlier
	staysFull    bool      // the last cleanup could not get below the high mark

	suspendFor     time.Duration // the tombstone-ttl of a versioned cache; otherwise 0
	floorDroppedAt time.Time     // by any instance
}

// estimate is the record in Redis; see usage.lua.
type estimate struct {
	used, unconfirmed int64
	measuredAt        time.Time // on this instance's clock; zero if no scan has finished
}

// New returns a quota of maxBytes. It continues the accounting of previous, which may be nil.
func New(redis Redis, namespace string, maxBytes int64, previous *Quota) *Quota {
	if previous != nil {
		return &Quota{maxBytes: maxBytes, meter: previous.meter}
	}
	return &Quota{maxBytes: maxBytes, meter: &meter{redis: redis, namespace: namespace, openedAt: time.Now()}}
}

// Reserve admits a write that adds the given number of bytes, or returns a *problem.QuotaError. It waits
// for Redis once per step, and after a pause. While the estimate is unreachable, it decides by the
// last one that it read.
func (q *Quota) Reserve(bytes int64) error {
	if q.Gate != nil {
		if err := q.Gate.Reserve(bytes); err != nil {
			return err // which is no refusal by the quota
		}
	}
	return q.reserve(bytes, forValue)
}

// HasRoom reports whether Reserve would admit the bytes now. It counts neither them nor a refusal.
func (q *Quota) HasRoom(bytes int64) bool {
	return (q.Gate == nil || q.Gate.HasRoom(bytes)) && q.reserve(bytes, forPrediction) == nil
}

// purpose is what bytes are reserved for.
type purpose uint8

const (
	forValue purpose = iota
	forTombstone
	forPrediction
)

func (q *Quota) reserve(bytes int64, p purpose) error {
	for isRepeated := false; ; isRepeated = true {
		decided, err := q.tryReserve(bytes, p, isRepeated)
		if decided {
			return err
		}
		q.report(context.Background()) // bounded by the command timeout
	}
}

func (q *Quota) tryReserve(bytes int64, p purpose, isRepeated bool) (decided bool, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.outdatedLocked() {
		return false, nil
	}
	used := q.shared.used + q.unreported
	var room int64 // beyond the quota
	var suspended time.Duration
	if p == forTombstone {
		room = max(q.maxBytes, minTombstoneRoom)
	} else {
		suspended = q.suspendedLocked()
	}
	if used+bytes-q.maxBytes > room || suspended > 0 {
		if !isRepeated && time.Since(q.syncedAt) >= maxRefusalAge && time.Since(q.failedAt) >= retryDelay {
			return false, nil
		}
		if p != forPrediction {
			q.refused, q.refusedAt = q.refused+1, time.Now()
		}
		if p == forValue && bytes <= q.maxBytes/2 && suspended == 0 {
			q.refusedBytes = min(q.refusedBytes+bytes, q.maxBytes)
		}
		return true, &problem.QuotaError{MaxBytes: q.maxBytes, UsedBytes: used, NeededBytes: bytes, Suspended: suspended}
	}
	if p == forPrediction {
		return true, nil
	}
	if q.unreported > q.maxBytes/steps && time.Since(q.failedAt) >= retryDelay {
		return false, nil
	}
	q.unreported += bytes
	return true, nil
}

// suspendedLocked returns for how much longer the cache is suspended.
func (m *meter) suspendedLocked() time.Duration {
	if m.floorDroppedAt.IsZero() {
		return 0
	}
	return max(m.suspendFor-time.Since(m.floorDroppedAt), 0)
}

// outdatedLocked reports whether the estimate must be read before it is used.
func (m *meter) outdatedLocked() bool {
	return time.Since(m.syncedAt) >= maxEstimateAge && time.Since(m.failedAt) >= retryDelay
}

// MaxLeaseBytes returns the limit for cache.Options: a quarter of the quota, or at least 1 MiB.
func (q *Quota) MaxLeaseBytes() int64 { return max(q.maxBytes/4, 1<<20) }

// Flush reports the bytes that were admitted since the last report. q may be nil.
func (q *Quota) Flush(ctx context.Context) {
	if q == nil {
		return
	}
	q.mu.Lock()
	due := q.unreported > 0
	q.mu.Unlock()
	if due {
		q.report(ctx)
	}
}

// Figures returns the current use of the quota, without the evicted bytes, or nil if q is nil.
func (q *Quota) Figures() *figures.Storage {
	if q == nil {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return &figures.Storage{MaxBytes: q.maxBytes, UsedBytes: q.shared.used + q.unreported,
		Measured: !q.shared.measuredAt.IsZero(), Refused: q.refused}
}

// report adds the unreported bytes to the estimate in Redis and reads it. If another goroutine is
// doing that, report only waits for it.
func (m *meter) report(ctx context.Context) {
	m.mu.Lock()
	if running := m.exchanging; running != nil {
		m.mu.Unlock()
		<-running
		return
	}
	done, bytes, versioned := make(chan struct{}), m.unreported, m.suspendFor > 0
	m.exchanging = done
	m.mu.Unlock()

	var droppedAt time.Time
	var err error
	if versioned { // first, so that a failure leaves the bytes unreported
		_, droppedAt, err = m.suspension(ctx)
	}
	var latest estimate
	if err == nil {
		latest, err = m.update(ctx, "add", bytes, scanResult{})
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil { // the Redis client logs the cause
		m.failedAt = time.Now()
	} else {
		m.shared, m.unreported, m.syncedAt = latest, m.unreported-bytes, time.Now()
		if droppedAt.After(m.floorDroppedAt) {
			m.floorDroppedAt = droppedAt
		}
	}
	m.exchanging = nil
	close(done)
}

// scanResult is what usage.lua needs to know of a scan.
type scanResult struct {
	id    string
	freed int64 // after it has measured
}

// update runs usage.lua.
func (m *meter) update(ctx context.Context, op string, bytes int64, scan scanResult) (estimate, error) {
	m.mu.Lock()
	last := m.shared.used
	m.mu.Unlock()
	reply, err := m.redis.Eval(ctx, usageScript, records.Storage.Key(m.namespace), op, strconv.FormatInt(bytes, 10), strconv.FormatInt(last, 10),
		scan.id, strconv.FormatInt(scan.freed, 10))
	if err != nil {
		return estimate{}, err
	}
	var numbers [3]int64
	if len(reply) != len(numbers) {
		return estimate{}, fmt.Errorf("read the storage estimate: unexpected reply %q", reply)
	}
	for i, text := range reply {
		if numbers[i], err = strconv.ParseInt(text, 10, 64); err != nil {
			return estimate{}, fmt.Errorf("read the storage estimate: %w", err)
		}
	}
	e := estimate{used: numbers[0], unconfirmed: numbers[1]}
	if age := numbers[2]; age >= 0 {
		e.measuredAt = time.Now().Add(-time.Duration(age) * time.Millisecond)
	}
	return e, nil
}
