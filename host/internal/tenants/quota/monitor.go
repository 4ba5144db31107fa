package quota

import (
	"cmp"
	"context"
	"log/slog"
	mathrand "math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/tenants/eviction"
	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/l1"
)

const (
	tick = 250 * time.Millisecond
	// minRest is the shortest pause between two scans in the whole fleet. A longer scan is followed
	// by a pause of its own length. While a cache is filling fast, only the second rule applies.
	// While one outruns the scans, there is no pause.
	minRest = time.Second
	// settleTime lets writes that were reported before a scan began reach Redis, so that it sees them.
	settleTime = 250 * time.Millisecond
)

// Monitor keeps the estimates of an instance's quotas current. Without quotas it sends no commands.
type Monitor struct {
	Redis Redis
	Log   *slog.Logger

	failures    notice.Notice
	requests    scanRequests
	nextScan    time.Time // belongs to Run
	nextTagScan time.Time // likewise; see freeTags

	mu       sync.Mutex
	borrowed map[string]borrowed // guarded by mu; by namespace
}

// Run reports usage and takes part in scans until ctx ends. quotas returns those of the open namespaces.
func (m *Monitor) Run(ctx context.Context, quotas func() []*Quota) {
	var reporter sync.WaitGroup
	defer reporter.Wait()
	reporter.Go(func() {
		for ok := true; ok; ok = wait.Sleep(ctx, tick) {
			for _, q := range m.withBorrowed(quotas()) {
				if q.reportDue() {
					q.report(ctx)
				}
			}
		}
	})
	nextRoutine := time.Now().Add(routineScan)
	for wait.Sleep(ctx, tick/2+mathrand.N(tick/2)) { // at fixed intervals, the same instances would always ask first
		routine := !time.Now().Before(nextRoutine)
		done, err := m.scan(ctx, dueQuotas(ctx, m.withBorrowed(quotas()), routine))
		if routine && done {
			nextRoutine = time.Now().Add(routineScan)
		}
		if err != nil && ctx.Err() == nil && !l1.Away(err) && m.failures.Due() {
			m.Log.Warn("failed to measure storage; quotas use the previous estimate", "error", err)
		}
	}
}

func (q *Quota) reportDue() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.unreported > 0 || q.refusedAt.After(q.syncedAt) || q.syncedAt.IsZero()
}

// scan measures the given and the requested namespaces. It returns false if it fails, or if another
// instance is scanning or has just done so.
func (m *Monitor) scan(ctx context.Context, quotas []*Quota) (done bool, _ error) {
	if len(quotas) == 0 && !m.requests.pending() {
		return true, nil
	}
	if time.Now().Before(m.nextScan) {
		return false, nil
	}
	var scanErr error
	ran, err := eviction.UnderLease(ctx, m.Redis, records.StorageScan.Key(), func(id string) (rest time.Duration) {
		quotas, finish := m.withRequested(quotas)
		defer finish()
		began := time.Now()
		scanErr = m.measure(ctx, id, quotas) // if the lease is lost, the scan ID still fences the result
		rest = max(minRest, time.Since(began))
		if slices.ContainsFunc(quotas, (*Quota).outrunsScans) {
			rest = 0 // the scan's own pauses still leave Redis most of its time
		} else if slices.ContainsFunc(quotas, (*Quota).fillsFast) {
			rest = time.Since(began) - settleTime
		}
		m.nextScan = time.Now().Add(rest + tick) // every other instance asks for the lease before then
		return rest
	})
	return ran && scanErr == nil, cmp.Or(err, scanErr)
}

// measure sets each estimate to what a scan finds and does not evict, plus what was admitted since the scan began.
func (m *Monitor) measure(ctx context.Context, id string, quotas []*Quota) error {
	names, isCache := make([]string, len(quotas)), map[string]bool{}
	for i, q := range quotas {
		names[i] = q.namespace
		if q.Evict != nil {
			isCache[q.namespace] = true
		}
		q.Flush(ctx) // or the scan and a later report would both count these bytes
		if _, err := q.update(ctx, "begin", 0, scanResult{id: id}); err != nil {
			return err
		}
	}
	wait.Sleep(ctx, settleTime)
	m.freeTags(ctx, quotas)
	var survey eviction.Survey
	stored, err := m.Redis.ScanStorage(ctx, names, func(namespace string, keys []string) {
		if isCache[namespace] {
			survey.Add(namespace, keys)
		}
	}, eviction.Throttle(ctx))
	if err != nil {
		return err
	}
	jobs := m.cleanUp(ctx, quotas, stored, &survey)
	for _, q := range quotas {
		result := scanResult{id: id}
		if job := jobs[q.namespace]; job != nil {
			result.freed = job.Freed.Bytes
		}
		if _, err := q.update(ctx, "finish", stored[q.namespace], result); err != nil {
			return err
		}
		q.report(ctx)
	}
	return nil
}
