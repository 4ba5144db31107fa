package quota

// This file measures namespaces on request, including closed ones and those without a quota.

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/wait"
)

const (
	// maxStoredAge is the age at which Stored has a measurement repeated.
	maxStoredAge = 5 * time.Second
	// maxStoredWait is how long Stored waits for that. The scan continues afterwards.
	maxStoredWait = 3 * time.Second
)

// Stored is the estimate of what a namespace keeps in Redis.
type Stored struct {
	Bytes      int64
	MeasuredAt time.Time // zero if no scan has finished
}

// Stored returns the estimate of each namespace. If one is old, it waits briefly for a scan, which
// concurrent calls share. Run must be running.
func (m *Monitor) Stored(ctx context.Context, namespaces []string) ([]Stored, error) {
	stored, err := m.estimates(ctx, namespaces)
	if err != nil || !slices.ContainsFunc(stored, func(s Stored) bool { return time.Since(s.MeasuredAt) >= maxStoredAge }) {
		return stored, err
	}
	select {
	case <-m.requests.add(namespaces):
		return m.estimates(ctx, namespaces)
	case <-time.After(maxStoredWait):
		return stored, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (m *Monitor) estimates(ctx context.Context, namespaces []string) ([]Stored, error) {
	stored, indexes := make([]Stored, len(namespaces)), make([]int, len(namespaces))
	for i := range indexes {
		indexes[i] = i
	}
	return stored, wait.All(indexes, func(i int) error {
		e, err := m.unlimited(namespaces[i]).update(ctx, "add", 0, scanResult{})
		stored[i] = Stored{Bytes: e.used, MeasuredAt: e.measuredAt}
		return err
	})
}

// unlimited returns a quota that only serves to measure a namespace.
func (m *Monitor) unlimited(namespace string) *Quota {
	return New(m.Redis, namespace, math.MaxInt64, nil)
}

// scanRequests are the namespaces that the next scan must include. The zero value is ready.
type scanRequests struct {
	mu         sync.Mutex
	namespaces map[string]bool // guarded by mu
	done       chan struct{}   // guarded by mu; closed when that scan ends
}

func (r *scanRequests) add(namespaces []string) (done <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done == nil {
		r.namespaces, r.done = map[string]bool{}, make(chan struct{})
	}
	for _, name := range namespaces {
		r.namespaces[name] = true
	}
	return r.done
}

func (r *scanRequests) pending() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.done != nil
}

// withRequested adds the requested namespaces to the quotas of a scan. The scan must call finish.
func (m *Monitor) withRequested(quotas []*Quota) (all []*Quota, finish func()) {
	r := &m.requests
	r.mu.Lock()
	namespaces, done := r.namespaces, r.done
	r.namespaces, r.done = nil, nil
	r.mu.Unlock()
	if done == nil {
		return quotas, func() {}
	}
	for _, q := range quotas {
		delete(namespaces, q.namespace)
	}
	for name := range namespaces {
		quotas = append(quotas, m.unlimited(name))
	}
	return quotas, func() { close(done) }
}
