package quota

// This file decides when a cache evicts, and how much. The package's comment has the rules.

import (
	"context"
	"time"

	"github.com/cocache/cocache/host/internal/tenants/eviction"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l1"
)

// cleanupRest is the pause after a cleanup that freed nothing, as a multiple of the time that it took.
// A namespace that is full of tombstones would otherwise lengthen every scan.
const cleanupRest = 10

// highMark is the use at which a cache evicts, unless it is filling fast.
func (q *Quota) highMark() int64 { return q.maxBytes - q.maxBytes/8 }

// cleanupDue reports whether a cache that is full, or was refused a write, may be cleaned up now.
func (q *Quota) cleanupDue(full bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	full = full || q.refusedAt.After(q.cleanedAt)
	return q.Evict != nil && full && time.Now().After(q.nextCleanup)
}

// evictionFor returns what to evict from a cache in which the running scan has measured the given bytes. The
// estimate must not decide that, because it still counts the entries that have expired or were invalidated.
func (q *Quota) evictionFor(measured int64) cache.Eviction {
	q.mu.Lock()
	defer q.mu.Unlock()
	// The next scan ends about twice as long from now as this one has taken.
	q.lead = min(2*q.shared.unconfirmed+q.refusedBytes, q.maxBytes/4)
	if measured < q.maxBytes/4 { // cleanUp has not read the estimate
		q.lead = 0
	}
	lackedRoom := measured+q.refusedBytes > q.maxBytes // as for a value of nearly half the quota, even below the lowest mark
	q.refusedBytes = 0
	q.staysFull = q.staysFull && measured >= q.highMark()
	needsRoom := measured >= q.highMark()-q.lead || lackedRoom && measured > q.maxBytes/2
	if !needsRoom || q.suspendedLocked() > 0 {
		return cache.Eviction{}
	}
	return cache.Eviction{Free: measured - (q.maxBytes - q.maxBytes/4 - q.lead), Keep: q.maxBytes / 4}
}

// fillsFast reports whether this instance's last scan has lowered the cache's marks by more than a step.
func (q *Quota) fillsFast() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.Evict != nil && !q.staysFull && q.lead > q.maxBytes/steps
}

// outrunsScans reports whether the cache fills so fast that its marks can go no lower.
func (q *Quota) outrunsScans() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.Evict != nil && !q.staysFull && q.lead >= q.maxBytes/4
}

// cleanUp frees space in the caches that the scan has found full. It returns their jobs by namespace.
func (m *Monitor) cleanUp(ctx context.Context, quotas []*Quota, stored map[string]int64, survey *eviction.Survey) map[string]*eviction.Job {
	began, jobs := time.Now(), map[string]*eviction.Job{}
	var cleaned []*Quota
	for _, q := range quotas {
		if q.Evict == nil {
			continue
		}
		measured := stored[q.namespace]
		if measured >= q.maxBytes/4 {
			q.report(ctx) // to learn what all instances have admitted during the scan
		}
		goal := q.evictionFor(measured)
		if q.cleanupDue(measured >= q.highMark() || goal.Free > 0) {
			jobs[q.namespace] = &eviction.Job{Evict: q.Evict, Goal: goal}
			cleaned = append(cleaned, q)
		}
	}
	m.warnOfEviction(ctx, survey.Run(ctx, m.Redis, jobs))
	for _, q := range cleaned {
		job := jobs[q.namespace]
		q.endCleanup(began, stored[q.namespace], job)
		m.warnOfEviction(ctx, job.Err, "namespace", q.namespace)
	}
	return jobs
}

func (q *Quota) endCleanup(began time.Time, measured int64, job *eviction.Job) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.cleanedAt = began
	q.staysFull = measured-job.Freed.Bytes >= q.highMark()
	if job.Freed.Entries == 0 {
		q.nextCleanup = time.Now().Add(cleanupRest * job.Spent)
	}
}

func (m *Monitor) warnOfEviction(ctx context.Context, err error, attrs ...any) {
	if err != nil && ctx.Err() == nil && !l1.Away(err) && m.failures.Due() {
		m.Log.Warn("failed to evict; a cache stores nothing new while it is at its quota", append(attrs, "error", err)...)
	}
}

// tagScanRest is the pause after a scan for unused tags, as a multiple of the time that it took.
const tagScanRest = 50

// freeTags deletes the unused tags of the caches that seem full. That takes a scan of its own.
func (m *Monitor) freeTags(ctx context.Context, quotas []*Quota) {
	var names []string
	for _, q := range quotas {
		if q.HasTags && q.cleanupDue(q.Figures().UsedBytes >= q.highMark()) {
			names = append(names, q.namespace)
		}
	}
	began := time.Now()
	if len(names) == 0 || began.Before(m.nextTagScan) {
		return
	}
	if err := m.Redis.FreeUnusedTags(ctx, names); err != nil && ctx.Err() == nil && !l1.Away(err) && m.failures.Due() {
		m.Log.Warn("failed to free unused tags; they still count toward the quota", "error", err)
	}
	m.nextTagScan = time.Now().Add(tagScanRest * time.Since(began))
}
