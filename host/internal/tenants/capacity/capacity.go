// Package capacity compares the memory settings of Redis with what the namespaces keep there. It
// warns of an eviction policy that can lose data, and of quotas that add up to more than maxmemory.
//
// Both sides change while a service runs, so the comparison is repeated. It refuses only a tenant's new
// definition: package backend refuses a server that can evict the configuration's data.
//
// It also reports how full Redis is (memory.go), and who fills it (storage.go). Both are read on request.
//
// It keeps caches from filling a Redis that has a maxmemory and noeviction (room.go, gate.go):
//
//   - At 90 % of maxmemory, one instance evicts down to 80 %. In a cluster, the fullest primary decides.
//   - It takes from the tenants whose caches hold the most, open or closed, until those are level. A namespace
//     of the configuration is a tenant of its own, unless it names one.
//   - If other data takes most of Redis, caches keep half of the room that it leaves below the ceiling. If that
//     data alone exceeds maxmemory, nothing is evicted.
//   - At the ceiling, caches stop growing, so the rest is left to stores, tombstones and leases. A large value
//     that arrives below 90 %, where nothing is evicted for it, only has to fit in maxmemory.
//   - The ceiling is at 95 %, or halfway between the other data and maxmemory if that is higher (ceiling.go).
package capacity

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
	"github.com/cocache/cocache/host/internal/tenants/eviction"
	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

const (
	checkInterval = 5 * time.Second
	// censusTimeout is how long a request waits for the census. It then gets the tenants counted so far.
	censusTimeout = 250 * time.Millisecond
)

// Redis is the part of *l1.Client that a Monitor uses.
type Redis interface {
	records.Redis
	eviction.Redis
	Namespace(name string, node entry.NodeID) *l1.Namespace
	MemoryLimits(ctx context.Context) ([]l1.MemoryLimit, error)
	Info(ctx context.Context) ([]map[string]string, error)
	MeasureStorage(ctx context.Context, namespaces []string, pause func() error) (map[string]int64, error)
}

// Options are what a Monitor compares.
type Options struct {
	Redis   Redis
	Config  func() *config.Config // the active one
	Catalog *catalog.Catalog
	Log     *slog.Logger
	// Evicted is told the bytes of valid entries that Run has evicted from a namespace, by its storage name.
	Evicted func(namespace string, bytes int64)
}

// Monitor reports the risks of a running service. It is safe for concurrent use.
type Monitor struct {
	opts   Options
	census *census

	memory memoryReadings
	scans  storageScans

	gate                *gate
	evictedBytes        atomic.Int64
	evictions, failures notice.Notice

	mu      sync.Mutex
	servers []l1.MemoryLimit // guarded by mu; as they were last read
	logged  map[logKey]bool  // guarded by mu; the risks of the last check
}

// logKey identifies a risk in the log, which does not repeat it for each further namespace.
type logKey struct {
	message, value string
	named          bool
}

// New returns a monitor. It parses no definition while Redis has noeviction and no maxmemory.
func New(o Options) *Monitor {
	return &Monitor{opts: o, census: newCensus(o.Catalog), gate: newGate(), scans: storageScans{wanted: make(chan struct{}, 1)}}
}

// Run logs new risks, makes room in Redis, and runs the scans that Storage asks for, until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	var scanner sync.WaitGroup
	defer scanner.Wait()
	scanner.Go(func() { m.runScans(ctx) })
	if !m.opts.Config().Redis.Embedded() { // which evicts by itself
		full := make(chan struct{}, 1)
		scanner.Go(func() { m.watchMemory(ctx, full) })
		scanner.Go(func() { m.makeRoom(ctx, full) })
	}
	m.Memory(ctx) // later readings count the evictions since this one
	m.memory.expire()
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(checkInterval):
			m.check(ctx, ctx)
		}
	}
}

// Warnings checks now, and returns the risks for the operator. It logs those that are new.
func (m *Monitor) Warnings(ctx context.Context) (warnings []string) {
	counting, cancel := context.WithTimeout(ctx, censusTimeout)
	defer cancel()
	for _, r := range m.check(ctx, counting) {
		warnings = append(warnings, r.String())
	}
	return warnings
}

// check updates the census until counting ends.
func (m *Monitor) check(ctx, counting context.Context) (risks []risk) {
	cfg := m.opts.Config()
	if d := demandOf(cfg.Namespaces, ""); matters(cfg, d) {
		servers := m.readServers(ctx)
		evicts := len(evictingPolicies(servers)) > 0
		if evicts || maxMemory(servers) > 0 {
			m.census.update(counting)
			d.add(m.census.total(evicts))
		}
		risks = risksOf(cfg, servers, d)
	}
	m.logNew(risks)
	return risks
}

// matters reports whether any setting of Redis can be a risk. The embedded store never evicts the only copy.
func matters(cfg *config.Config, ofFile demand) bool {
	return !cfg.Redis.Embedded() && (cfg.Tenants.Enabled() || ofFile.evictionMatters() || ofFile.quotaBytes+logBytes(cfg.Region) > 0)
}

func risksOf(cfg *config.Config, servers []l1.MemoryLimit, d demand) []risk {
	return append(evictionRisks(servers, d, cfg.Tenants.Enabled(), cfg.Redis.EvictionPolicy), quotaRisks(servers, d.quotaBytes, cfg.Region)...)
}

// readServers returns the last known settings if Redis does not answer, which its client logs.
func (m *Monitor) readServers(ctx context.Context) []l1.MemoryLimit {
	servers, err := m.opts.Redis.MemoryLimits(ctx)
	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil {
		m.servers = servers
	}
	return m.servers
}

func (m *Monitor) logNew(risks []risk) {
	m.mu.Lock()
	defer m.mu.Unlock()
	current := map[logKey]bool{}
	for _, r := range risks {
		key := logKey{r.message, r.value, len(r.namespaces) > 0}
		current[key] = true
		if m.logged[key] {
			continue
		}
		attrs := []any{r.setting, r.value}
		if key.named {
			attrs = append(attrs, "namespaces", r.named())
		}
		if r.quotaBytes > 0 {
			attrs = append(attrs, "quota-bytes", r.quotaBytes)
		}
		m.opts.Log.Warn(r.message, attrs...)
	}
	m.logged = current
}

// EvictableStores returns a fault for each store of a tenant's new definition whose data Redis could evict.
func (m *Monitor) EvictableStores(ctx context.Context, namespaces []config.Namespace) (faults []config.Fault) {
	redis, stores := m.opts.Config().Redis, demandOf(namespaces, "").storesWithTTL
	if redis.Embedded() || redis.EvictionPolicy != config.Refuse || len(stores) == 0 {
		return nil
	}
	if policies := evictingPolicies(m.readServers(ctx)); len(policies) > 0 {
		refusal := &l1.EvictableError{Policy: policies[0], Override: config.EvictionOverride}
		for _, name := range stores {
			faults = append(faults, config.Fault{Path: "namespaces." + name,
				Message: "needs type store or set-store without a ttl, unless the operator acts. " + refusal.Error()})
		}
	}
	return faults
}

// CheckTenant returns the risks of a tenant that has the given namespaces, which need not be stored
// yet. Only the operator is told of the quotas, because their sum reveals other tenants.
func (m *Monitor) CheckTenant(ctx context.Context, name string, namespaces []config.Namespace, operator bool) (warnings []config.Fault) {
	cfg, own := m.opts.Config(), demandOf(namespaces, "")
	if cfg.Redis.Embedded() {
		return nil
	}
	servers := m.readServers(ctx)
	for _, r := range evictionRisks(servers, own, false, cfg.Redis.EvictionPolicy) {
		warnings = append(warnings, config.Fault{Path: "namespaces", Message: r.String() + "; only the operator can change that"})
	}
	if !operator || maxMemory(servers) == 0 {
		return warnings
	}
	counting, cancel := context.WithTimeout(ctx, censusTimeout)
	defer cancel()
	m.census.update(counting)
	for _, r := range quotaRisks(servers, demandOf(cfg.Namespaces, "").quotaBytes+m.census.quotasOfOthers(name)+own.quotaBytes, cfg.Region) {
		warnings = append(warnings, config.Fault{Path: "namespaces", Message: r.String()})
	}
	return warnings
}

// Check returns the risks of a configuration and of the tenants in its Redis, without a running service.
// Other checks report a Redis or records that cannot be read.
func Check(ctx context.Context, cfg *config.Config, redis *l1.Client) (warnings []config.Fault) {
	d := demandOf(cfg.Namespaces, "")
	if !matters(cfg, d) {
		return nil
	}
	servers, _ := redis.MemoryLimits(ctx)
	if cfg.Tenants.Enabled() && (len(evictingPolicies(servers)) > 0 || maxMemory(servers) > 0) {
		for name, t := range catalog.StoredTenants(ctx, cfg, redis) {
			d.add(demandOf(t.Namespaces, name+"/"))
		}
	}
	for _, r := range risksOf(cfg, servers, d) {
		warnings = append(warnings, config.Fault{Path: "redis", Message: r.String()})
	}
	return warnings
}
