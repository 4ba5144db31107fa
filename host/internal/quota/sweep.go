package quota

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/l1"
)

// sweepRest is the pause after a sweep that freed nothing, as a multiple of the time that it took.
// A namespace that is full of valid entries would otherwise lengthen every scan.
const sweepRest = 10

// sweep is the part of a scan that frees the dead entries of one namespace before they are measured.
type sweep struct {
	quota *Quota
	began time.Time
	spent time.Duration
	freed int
	err   error
}

// beginSweeps returns the sweeps that are due, by namespace.
func beginSweeps(quotas []*Quota) map[string]*sweep {
	sweeps := map[string]*sweep{}
	for _, q := range quotas {
		if q.sweepDue() {
			sweeps[q.namespace] = &sweep{quota: q, began: time.Now()}
		}
	}
	return sweeps
}

// sweepDue reports whether the namespace has used seven eighths of its quota, or was refused a write.
func (q *Quota) sweepDue() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	full := q.shared.used >= q.maxBytes-q.maxBytes/8 || q.refusedAt.After(q.sweptAt)
	return q.Sweep != nil && full && time.Now().After(q.nextSweep)
}

// page sweeps some keys. It does nothing if s is nil or has failed, and the scan goes on.
func (s *sweep) page(ctx context.Context, keys []string) {
	if s == nil || s.err != nil {
		return
	}
	began := time.Now()
	freed, err := s.quota.Sweep(ctx, keys)
	s.spent, s.freed, s.err = s.spent+time.Since(began), s.freed+freed, err
}

func (m *Monitor) endSweeps(ctx context.Context, sweeps map[string]*sweep) {
	for namespace, s := range sweeps {
		q := s.quota
		q.mu.Lock()
		if q.sweptAt = s.began; s.freed == 0 {
			q.nextSweep = time.Now().Add(sweepRest * s.spent)
		}
		q.mu.Unlock()
		if s.err != nil && ctx.Err() == nil && !l1.Away(s.err) && m.failures.Due() {
			m.Log.Warn("failed to free obsolete entries; they still count toward the quota", "namespace", namespace, "error", s.err)
		}
	}
}
