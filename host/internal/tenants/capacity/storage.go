package capacity

// The estimates of package quota cannot tell who has filled Redis: they omit closed namespaces and
// those without a quota, and their scan must write, which a full Redis refuses. This scan only reads.

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
	"github.com/cocache/cocache/host/internal/tenants/eviction"
	"github.com/cocache/cocache/internal/wait"
)

const (
	// After a scan, its result is used for minScanRest, or for scanRestFactor times its duration.
	minScanRest    = 5 * time.Second
	scanRestFactor = 10
	// maxScanWait is how long after a scan was requested callers wait for it.
	maxScanWait = 2 * time.Second
	// maxRanked limits Storage.Tenants.
	maxRanked = 10
)

// Storage is what the namespaces keep in Redis, counted as for their quotas. It must not be modified.
type Storage struct {
	MeasuredAt time.Time // zero before the first scan has finished
	Measuring  bool      // a newer scan is running
	// Namespaces has the bytes by storage name.
	Namespaces map[string]int64
	// Tenants are the largest ones, the largest first. It omits those that store nothing.
	Tenants []TenantStorage

	byTenant map[string]int64 // by nsname.Prefix
}

// TenantStorage is the sum of a tenant's namespaces.
type TenantStorage struct {
	Name       string `json:"name"`
	ID         string `json:"-"`
	Bytes      int64  `json:"storedBytes"`
	QuotaBytes int64  `json:"quotaBytes,omitempty"` // 0 if a namespace has no quota
}

// OfTenant returns the bytes of any tenant, or nil if it has not been measured.
func (s Storage) OfTenant(name, id string) *int64 {
	if bytes, known := s.byTenant[nsname.Prefix(name, id)]; known {
		return &bytes
	}
	return nil
}

// storageScans passes requests to runScans, and results back.
type storageScans struct {
	wanted chan struct{}

	mu        sync.Mutex
	latest    Storage       // guarded by mu
	next      time.Time     // guarded by mu; no scan begins earlier
	running   chan struct{} // guarded by mu; closed when the requested scan ends; nil if there is none
	requested time.Time     // guarded by mu
}

// Storage returns the latest measurement. If that is old, it requests a scan and waits briefly for
// it. A service without tenants and quotas has none, because it does not scan Redis otherwise.
// A result that is younger than acceptedAge is never old.
func (m *Monitor) Storage(ctx context.Context, acceptedAge time.Duration) Storage {
	if cfg := m.opts.Config(); !cfg.Tenants.Enabled() && demandOf(cfg.Namespaces, "").quotaBytes == 0 {
		return Storage{}
	}
	s := &m.scans
	s.mu.Lock()
	if s.running == nil && !time.Now().Before(s.next) && time.Since(s.latest.MeasuredAt) >= acceptedAge {
		s.running = make(chan struct{})
		s.requested = time.Now()
		wait.Notify(s.wanted)
	}
	running, patience := s.running, maxScanWait-time.Since(s.requested)
	s.mu.Unlock()
	if running != nil {
		wait.Pause(ctx, patience, running)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	latest := s.latest
	latest.Measuring = s.running != nil
	latest.Tenants = slices.DeleteFunc(slices.Clone(latest.Tenants), func(t TenantStorage) bool {
		return m.opts.Catalog.ID(t.Name) != t.ID // deleted since
	})
	return latest
}

func (m *Monitor) runScans(ctx context.Context) {
	s := &m.scans
	for wait.For(ctx, s.wanted) {
		began := time.Now()
		measured, err := m.scan(ctx)
		s.mu.Lock()
		if err == nil { // otherwise MeasuredAt shows the age of the previous result
			s.latest = measured
		}
		s.next = time.Now().Add(max(minScanRest, scanRestFactor*time.Since(began)))
		close(s.running)
		s.running = nil
		s.mu.Unlock()
	}
}

func (m *Monitor) scan(ctx context.Context) (Storage, error) {
	var names []string
	for _, ns := range m.opts.Config().Namespaces {
		names = append(names, ns.Name)
	}
	var entries []*catalog.Entry
	if err := m.opts.Catalog.View(ctx, func(t catalog.Turn) { entries = slices.Collect(t.Entries()) }); err != nil {
		return Storage{}, err
	}
	for _, e := range entries {
		for _, local := range e.Record().NamespaceNames() {
			names = append(names, nsname.Prefix(e.Name, e.ID)+local)
		}
	}
	stored, err := m.opts.Redis.MeasureStorage(ctx, names, eviction.Throttle(ctx))
	if err != nil {
		return Storage{}, err
	}
	s := Storage{MeasuredAt: time.Now(), Namespaces: stored, byTenant: map[string]int64{}}
	for storage, bytes := range stored {
		if name := nsname.Parse(storage); name.Tenant != "" {
			s.byTenant[nsname.Prefix(name.Tenant, name.ID)] += bytes
		}
	}
	s.Tenants = m.largest(s.byTenant)
	return s, nil
}

func (m *Monitor) largest(byTenant map[string]int64) (ranked []TenantStorage) {
	prefixes := slices.SortedFunc(maps.Keys(byTenant), func(a, b string) int {
		return cmp.Or(cmp.Compare(byTenant[b], byTenant[a]), cmp.Compare(a, b))
	})
	for _, prefix := range prefixes[:min(len(prefixes), maxRanked)] {
		if name := nsname.Parse(prefix); byTenant[prefix] > 0 {
			ranked = append(ranked, TenantStorage{name.Tenant, name.ID, byTenant[prefix], m.quotaOf(name.Tenant)})
		}
	}
	return ranked
}

// quotaOf returns the sum of a tenant's quotas, or 0 if its storage has no limit or its definition is invalid.
func (m *Monitor) quotaOf(tenant string) (sum int64) {
	definition, err := m.opts.Catalog.Peek(m.opts.Config(), tenant)
	if err != nil {
		return 0
	}
	for _, ns := range definition.Namespaces {
		if ns.Storage.MaxBytes == 0 && ns.Join == nil {
			return 0
		}
		sum += min(ns.Storage.MaxBytes, maxQuotaBytes)
	}
	return sum
}
