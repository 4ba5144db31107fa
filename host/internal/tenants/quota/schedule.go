package quota

// This file decides which namespaces a scan measures. An instance reads the estimate of a namespace
// that it does not write to only for that decision.

import (
	"context"
	"slices"
	"time"
)

const (
	// routineScan is the interval of the scans that no namespace needs urgently.
	routineScan = 30 * time.Second
	// scanSlack keeps a measurement from being just too young at the next routine scan.
	scanSlack = 5 * time.Second
	// idlePerScan is how many idle namespaces a routine scan measures, unless maxIdleRounds needs more.
	idlePerScan = 32
	// maxIdleRounds is the most routine scans over which the idle namespaces are spread.
	maxIdleRounds = 10
)

// dueQuotas returns the quotas that a scan must measure now.
func dueQuotas(ctx context.Context, quotas []*Quota, routine bool) (due []*Quota) {
	var idle []*Quota
	for _, q := range quotas {
		switch {
		case q.confirm(ctx, q.scanDue):
			due = append(due, q)
		case !routine:
		case q.idle():
			idle = append(idle, q)
		case q.olderThan(ctx, routineScan):
			due = append(due, q)
		}
	}
	rounds := max(1, min((len(idle)+idlePerScan-1)/idlePerScan, maxIdleRounds))
	slices.SortFunc(idle, func(a, b *Quota) int { return a.measuredAt().Compare(b.measuredAt()) })
	for _, q := range idle[:(len(idle)+rounds-1)/rounds] {
		if q.olderThan(ctx, time.Duration(rounds)*routineScan) {
			due = append(due, q)
		}
	}
	return due
}

// confirm reports whether a condition holds for a recent estimate. Another instance may have scanned
// since this one read it.
func (q *Quota) confirm(ctx context.Context, holds func() bool) bool {
	if !holds() {
		return false
	}
	q.mu.Lock()
	outdated := q.outdatedLocked()
	q.mu.Unlock()
	if outdated {
		q.report(ctx)
	}
	return holds()
}

func (q *Quota) olderThan(ctx context.Context, interval time.Duration) bool {
	return q.confirm(ctx, func() bool { return time.Since(q.measuredAt()) >= interval-scanSlack })
}

func (q *Quota) measuredAt() time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.shared.measuredAt
}

// scanDue reports whether a scan cannot wait: the namespace was opened with an old measurement or
// has none, or it is close enough to the limit that deleted, expired and overwritten keys matter.
func (q *Quota) scanDue() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	e := q.shared
	nearLimit := q.refusedAt.After(e.measuredAt) || e.unconfirmed > max(q.maxBytes-e.used, 0)
	// A measured excess counts too, because a scan by an instance that cannot evict only measures.
	needsRoom := nearLimit || e.used >= q.highMark() || q.refusedBytes > 0
	if q.Evict != nil && !q.staysFull && needsRoom {
		return true
	}
	return q.openedAt.Sub(e.measuredAt) >= routineScan || nearLimit && time.Since(e.measuredAt) >= minRest
}

// idle reports whether the namespace uses less than half of its quota, and has grown by at most one
// step since the last scan. A newer measurement would then hardly change which writes are admitted.
func (q *Quota) idle() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.shared.used < q.maxBytes/2 && q.shared.unconfirmed <= q.maxBytes/steps
}
