package quota

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/l1"
)

// cleanupRest is the pause after a cleanup that freed nothing, as a multiple of the time that it took.
// A namespace that is full of valid entries would otherwise lengthen every scan.
const cleanupRest = 10

// cleanup is the part of a scan that frees the dead entries of one namespace before they are measured.
type cleanup struct {
	quota *Quota
	began time.Time
	spent time.Duration
	freed int
	err   error
}

// beginCleanups returns the cleanups that are due, by namespace.
func beginCleanups(quotas []*Quota) map[string]*cleanup {
	cleanups := map[string]*cleanup{}
	for _, q := range quotas {
		if q.cleanupDue() {
			cleanups[q.namespace] = &cleanup{quota: q, began: time.Now()}
		}
	}
	return cleanups
}

// cleanupDue reports whether the namespace has used seven eighths of its quota, or was refused a write.
func (q *Quota) cleanupDue() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	full := q.shared.used >= q.maxBytes-q.maxBytes/8 || q.refusedAt.After(q.cleanedAt)
	return q.CleanUp != nil && full && time.Now().After(q.nextCleanup)
}

// tagScanRest is the pause after a scan for unused tags, as a multiple of the time that it took.
const tagScanRest = 50

// freeTags deletes the unused tags of the namespaces that are being cleaned up. That takes a scan of its own.
func (m *Monitor) freeTags(ctx context.Context, cleanups map[string]*cleanup) {
	var names []string
	for name, c := range cleanups {
		if c.quota.HasTags {
			names = append(names, name)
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

// page cleans up some keys. It does nothing if c is nil or has failed, and the scan goes on.
func (c *cleanup) page(ctx context.Context, keys []string) {
	if c == nil || c.err != nil {
		return
	}
	began := time.Now()
	freed, err := c.quota.CleanUp(ctx, keys)
	c.spent, c.freed, c.err = c.spent+time.Since(began), c.freed+freed, err
}

func (m *Monitor) endCleanups(ctx context.Context, cleanups map[string]*cleanup) {
	for namespace, c := range cleanups {
		q := c.quota
		q.mu.Lock()
		if q.cleanedAt = c.began; c.freed == 0 {
			q.nextCleanup = time.Now().Add(cleanupRest * c.spent)
		}
		q.mu.Unlock()
		if c.err != nil && ctx.Err() == nil && !l1.Away(c.err) && m.failures.Due() {
			m.Log.Warn("failed to free obsolete entries; they still count toward the quota", "namespace", namespace, "error", c.err)
		}
	}
}
