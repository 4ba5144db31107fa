package usage

import (
	"context"
	"fmt"
	"time"

	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/quota"
)

// Storage measures what namespaces keep in Redis; *quota.Monitor implements it.
type Storage interface {
	Stored(ctx context.Context, namespaces []string) ([]quota.Stored, error)
}

// Usage is that of a tenant or of one of its namespaces. All fields but StorageBytes only grow.
type Usage struct {
	Reads      uint64  `json:"reads"`  // keys
	Hits       uint64  `json:"hits"`   // the reads that memory or Redis answered
	Writes     uint64  `json:"writes"` // keys, including invalidations
	Loads      uint64  `json:"loads"`  // keys
	CPUSeconds float64 `json:"cpuSeconds"`
	// EgressBytes is the loaders' traffic with origins: the sum of the two fields after it.
	EgressBytes         uint64 `json:"egressBytes"`
	EgressSentBytes     uint64 `json:"egressSentBytes"`
	EgressReceivedBytes uint64 `json:"egressReceivedBytes"`
	StorageBytes        int64  `json:"storageBytes"`
	// ServedBytes are the values and bodies that clients got.
	ServedBytes uint64 `json:"servedBytes"`
	// EvictedBytes are those that caches have evicted from Redis to make room.
	EvictedBytes uint64 `json:"evictedBytes,omitempty"`
}

// Report is a tenant's usage on all instances.
type Report struct {
	Tenant string `json:"tenant"`
	// Since and Updated are the times of the first and the latest batch.
	Since   time.Time `json:"since,omitzero"`
	Updated time.Time `json:"updated,omitzero"`
	Usage
	// AdminRequests are the tenant's own requests that name no key, including dry runs and refused changes.
	AdminRequests uint64 `json:"adminRequests"`
	// StorageMeasured is the time of the oldest measurement, or zero if a namespace has none yet.
	StorageMeasured time.Time `json:"storageMeasured,omitzero"`
	// Namespaces includes those that the tenant no longer has.
	Namespaces map[string]Usage `json:"namespaces"`
}

// Report returns a tenant's usage. It includes all that this instance has counted, and what the
// others had counted two seconds earlier. The namespaces are the tenant's current ones, by local name.
func (l *Ledger) Report(ctx context.Context, tenant, id string, namespaces []string) (Report, error) {
	storageNames := make([]string, len(namespaces))
	for i, local := range namespaces {
		storageNames[i] = nsname.Name{Tenant: tenant, ID: id, Local: local}.Storage()
	}
	stored, err := l.storage.Stored(ctx, storageNames)
	if err != nil {
		return Report{}, fmt.Errorf("measure the storage of tenant %s: %w", tenant, err)
	}
	r, err := l.read(ctx, recordKey(tenant, id))
	if err != nil {
		return Report{}, fmt.Errorf("read the usage of tenant %s: %w", tenant, err)
	}

	report := r.report(tenant)
	for i, local := range namespaces {
		report.Namespaces[local] = r.byNamespace[local].usage(stored[i].Bytes)
		report.StorageBytes += stored[i].Bytes
		if at := stored[i].MeasuredAt.UTC().Truncate(time.Second); i == 0 || at.Before(report.StorageMeasured) {
			report.StorageMeasured = at
		}
	}
	return report, nil
}

// Add adds other's figures to u's.
func (u *Usage) Add(other Usage) {
	u.Reads += other.Reads
	u.Hits += other.Hits
	u.Writes += other.Writes
	u.Loads += other.Loads
	u.CPUSeconds += other.CPUSeconds
	u.EgressBytes += other.EgressBytes
	u.EgressSentBytes += other.EgressSentBytes
	u.EgressReceivedBytes += other.EgressReceivedBytes
	u.StorageBytes += other.StorageBytes
	u.ServedBytes += other.ServedBytes
	u.EvictedBytes += other.EvictedBytes
}

// report returns the counts of a record, without storage.
func (r record) report(tenant string) Report {
	report := Report{Tenant: tenant, Since: r.since, Updated: r.updated, Namespaces: map[string]Usage{}}
	var total counts
	for local, c := range r.byNamespace {
		report.Namespaces[local], total = c.usage(0), total.plus(c)
	}
	delete(report.Namespaces, wholeTenant)
	report.Usage, report.AdminRequests = total.usage(0), total[adminRequests]
	return report
}

// read adds this instance's counts to a record, and returns it.
func (l *Ledger) read(ctx context.Context, key string) (record, error) {
	l.mu.Lock()
	a := l.accounts[key]
	l.mu.Unlock()
	if a != nil && l.collect(a, true) {
		_ = l.flush(ctx, a) // a full Redis can still be read, and Run repeats the batch
	}
	text, err := getRecord(ctx, l.redis, key)
	if err != nil {
		return record{}, err
	}
	return parseRecord(text)
}

func (c counts) usage(storageBytes int64) Usage {
	return Usage{Reads: c[reads], Hits: c[hits], Writes: c[writes], Loads: c[loads], CPUSeconds: float64(c[cpuMicroseconds]) / 1e6,
		EgressBytes: c[sentBytes] + c[receivedBytes], EgressSentBytes: c[sentBytes], EgressReceivedBytes: c[receivedBytes], StorageBytes: storageBytes,
		ServedBytes: c[servedBytes], EvictedBytes: c[evictedBytes]}
}
