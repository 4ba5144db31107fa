// Package disk connects the store of large responses to the configuration, the status and the metrics.
package disk

import (
	"cmp"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/internal/bodystore"
)

// maxListedTenants is how many of the largest tenants the status and the metrics name.
const maxListedTenants = 100

// Disk is the store of an instance. Store is nil if there is no directory for it.
type Disk struct {
	Store *bodystore.Store
	// isTransient is set with the embedded store, without whose entries no file can be found again.
	isTransient bool
}

// Open creates no directory. The caller must close the Disk.
func Open(cfg *config.Config, log *slog.Logger) Disk {
	dir := cmp.Or(cfg.Disk.Dir, DefaultDir(cfg.Deploy.Dir, cfg.Path()))
	if dir == "" {
		return Disk{}
	}
	store := bodystore.Open(bodystore.Options{Dir: dir, MaxBytes: cfg.Disk.MaxBytes, TenantOf: tenantOf, Log: log})
	return Disk{Store: store, isTransient: cfg.Redis.Embedded()}
}

// DefaultDir returns the default of disk.dir, or "" if there is none. service tells apart the services of a machine.
// No namespace starts with an underscore, so the directory cannot be taken for a deployment's copy.
func DefaultDir(deployDir, service string) string {
	dir := records.Dir(config.Deploy{Dir: deployDir, ConfigFile: service})
	if caches := filepath.SplitList(os.Getenv("CACHE_DIRECTORY")); deployDir == "" && len(caches) > 0 {
		return filepath.Join(caches[0], "bodies", filepath.Base(dir))
	}
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, "_bodies")
}

// tenantOf agrees with config.Namespace.TenantName for the namespaces of the tenant API.
func tenantOf(namespace string) string {
	if name := nsname.Parse(namespace); name.ID != "" {
		return nsname.Prefix(name.Tenant, name.ID)
	}
	return ""
}

// Close deletes the files if no later process could use them.
func (d Disk) Close() error {
	if d.isTransient {
		_, _ = d.Store.Remove(func(string) bool { return true }) // the next process evicts what remains
	}
	return d.Store.Close()
}

// Status returns what the operator sees.
func (d Disk) Status() *health.Disk {
	s := d.Store.Status()
	byName := map[string]int64{}
	for owner, bytes := range s.TenantBytes {
		if owner != "" {
			byName[cmp.Or(nsname.Parse(owner).Tenant, owner)] += bytes
		}
	}
	names := slices.SortedFunc(maps.Keys(byName), func(a, b string) int { return cmp.Or(cmp.Compare(byName[b], byName[a]), cmp.Compare(a, b)) })
	for _, name := range names[min(len(names), maxListedTenants):] {
		delete(byName, name)
	}
	return &health.Disk{Bytes: s.Bytes, Dir: s.Dir, MaxBytes: s.Capacity, Failing: s.IsFailing,
		FailedWrites: s.FailedWrites, LastError: s.LastFailure, Tenants: byName}
}

// TenantStatus returns what a tenant sees. id is empty for a tenant of the configuration.
func (d Disk) TenantStatus(tenant, id string) *health.Disk {
	if id != "" {
		tenant = nsname.Prefix(tenant, id)
	}
	return &health.Disk{Bytes: d.Store.Status().TenantBytes[tenant]}
}

var (
	usedDesc    = prometheus.NewDesc("cocache_disk_used_bytes", "Disk space that the large responses of routes take.", nil, nil)
	budgetDesc  = prometheus.NewDesc("cocache_disk_budget_bytes", "Disk space that large responses may take: disk.max-bytes or its default, and less if the file system lacks it.", nil, nil)
	failingDesc = prometheus.NewDesc("cocache_disk_failing", "1 while the disk refuses writes, so that new large responses are not cached.", nil, nil)
	failedDesc  = prometheus.NewDesc("cocache_disk_failed_writes_total", "Writes that the disk has refused, including the retries once a minute.", nil, nil)
	tenantDesc  = prometheus.NewDesc("cocache_disk_tenant_bytes", "Disk space that a tenant's large responses take, for the 100 largest tenants.", []string{"tenant"}, nil)
)

// Describe implements prometheus.Collector.
func (d Disk) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{usedDesc, budgetDesc, failingDesc, failedDesc, tenantDesc} {
		out <- desc
	}
}

// Collect implements prometheus.Collector.
func (d Disk) Collect(out chan<- prometheus.Metric) {
	s, failing := d.Status(), 0.0
	if s.Failing {
		failing = 1
	}
	out <- prometheus.MustNewConstMetric(usedDesc, prometheus.GaugeValue, float64(s.Bytes))
	out <- prometheus.MustNewConstMetric(budgetDesc, prometheus.GaugeValue, float64(s.MaxBytes))
	out <- prometheus.MustNewConstMetric(failingDesc, prometheus.GaugeValue, failing)
	out <- prometheus.MustNewConstMetric(failedDesc, prometheus.CounterValue, float64(s.FailedWrites))
	for tenant, bytes := range s.Tenants {
		out <- prometheus.MustNewConstMetric(tenantDesc, prometheus.GaugeValue, float64(bytes), tenant)
	}
}
