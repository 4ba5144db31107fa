package capacity

// This file evicts from caches when Redis nears its maxmemory. The package's comment has the rules.

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/eviction"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

// maxRounds limits how often a scan passes on what some caches could not free.
const maxRounds = 3

// makeRoom evicts each time that full is notified, until ctx ends.
func (m *Monitor) makeRoom(ctx context.Context, full <-chan struct{}) {
	for wait.For(ctx, full) {
		var scanErr error
		_, err := eviction.UnderLease(ctx, m.opts.Redis, records.MemoryScan.Key(), func(string) (rest time.Duration) {
			began := time.Now()
			var freed int64
			if freed, scanErr = m.evict(ctx); freed == 0 {
				return max(time.Second, scanRestFactor*time.Since(began))
			}
			if m.evictions.Due() {
				m.opts.Log.Warn("evicted from the largest caches, because Redis is near its maxmemory; raise that, or lower the quotas", "bytes", freed)
			}
			return time.Since(began)
		})
		if err = cmp.Or(err, scanErr); err != nil && ctx.Err() == nil && !l1.Away(err) && m.failures.Due() {
			m.opts.Log.Warn("failed to evict from caches, although Redis is near its maxmemory", "error", err)
		}
	}
}

// evict measures all caches, open or not, and frees what the fullest primary needs. It returns the freed bytes.
func (m *Monitor) evict(ctx context.Context) (freed int64, _ error) {
	names := m.cacheNames(ctx)
	if len(names) == 0 {
		return 0, nil
	}
	var survey eviction.Survey
	held, err := m.opts.Redis.ScanStorage(ctx, names, survey.Add, eviction.Throttle(ctx))
	if err != nil {
		return 0, err
	}
	servers, err := m.refusingServers(ctx) // after the scan, during which a quota may have made room
	if err != nil {
		return 0, err
	}
	var total int64
	for _, bytes := range held {
		total += bytes
	}
	err = m.publishCeiling(ctx, servers, total)
	excess := excessOf(servers, total)
	for round := 0; round < maxRounds && excess-freed > excess/8; round++ {
		jobs := m.jobsFor(sharesOf(held, excess-freed, m.ownerOf))
		err = cmp.Or(err, survey.Run(ctx, m.opts.Redis, jobs))
		for name, job := range jobs {
			err = cmp.Or(err, job.Err)
			freed += job.Freed.Bytes
			held[name] -= job.Freed.Bytes
			if job.Freed.Bytes < job.Goal.Free/2 { // the rest is tombstones, tags or deployed code
				delete(held, name)
			}
			m.evictedBytes.Add(job.Freed.EvictedBytes)
			m.opts.Evicted(name, job.Freed.EvictedBytes)
		}
	}
	return freed, err
}

// fullestAtHighMark returns the primary with the largest used share, if that has reached the high mark.
func fullestAtHighMark(servers []l1.MemoryLimit) (fullest l1.MemoryLimit, found bool) {
	most := highShare
	for _, s := range servers {
		if share := float64(s.UsedBytes) / float64(s.MaxBytes); share >= most {
			most = share
			fullest, found = s, true
		}
	}
	return fullest, found
}

// excessOf returns the bytes to evict from caches that hold the given total. Keys are spread evenly over a
// cluster's primaries, and so are the victims.
func excessOf(servers []l1.MemoryLimit, total int64) int64 {
	s, found := fullestAtHighMark(servers)
	if !found {
		return 0
	}
	primaries := int64(len(servers))
	cached := total / primaries
	others := s.UsedBytes - cached
	beyondHalf := cached - max(shareOf(s, ceilingBeside(s, cached))-others, 0)/2
	if others >= s.MaxBytes || beyondHalf < cached/8 { // it would not help, or is not worth reading all entries
		return 0
	}
	return min(s.UsedBytes-shareOf(s, lowShare), beyondHalf) * primaries
}

// sharesOf divides an excess among caches. It brings the owners that hold the most down to one level, and
// takes from an owner's caches in proportion to their sizes.
func sharesOf(held map[string]int64, excess int64, ownerOf func(namespace string) string) map[string]int64 {
	byOwner := map[string]int64{}
	for name, bytes := range held {
		byOwner[ownerOf(name)] += bytes
	}
	var level, above int64
	for i, bytes := range slices.SortedFunc(maps.Values(byOwner), func(a, b int64) int { return cmp.Compare(b, a) }) {
		if bytes <= level {
			break
		}
		above += bytes
		level = max(above-excess, 0) / int64(i+1)
	}
	shares := map[string]int64{}
	for name, bytes := range held {
		if all := byOwner[ownerOf(name)]; all > level && bytes > 0 {
			shares[name] = int64(float64(all-level) * float64(bytes) / float64(all))
		}
	}
	return shares
}

// ownerOf returns a name that all namespaces of one tenant have in common.
func (m *Monitor) ownerOf(storage string) string {
	if name := nsname.Parse(storage); name.Tenant != "" {
		return nsname.Prefix(name.Tenant, name.ID)
	}
	ns, _ := m.definitionOf(storage)
	return cmp.Or(ns.Tenant, storage)
}

// cacheNames returns the storage names of the configuration's caches and of all tenants'.
func (m *Monitor) cacheNames(ctx context.Context) []string {
	cfg := m.opts.Config()
	names := demandOf(cfg.Namespaces, "").caches
	if cfg.Tenants.Enabled() {
		m.census.update(ctx)
		names = append(names, m.census.caches()...)
	}
	return names
}

// definitionOf reports false if the namespace was removed.
func (m *Monitor) definitionOf(storage string) (_ config.Namespace, found bool) {
	cfg, name := m.opts.Config(), nsname.Parse(storage)
	namespaces, local := cfg.Namespaces, storage
	if name.Tenant != "" {
		definition, err := m.opts.Catalog.Peek(cfg, name.Tenant)
		if err != nil || m.opts.Catalog.ID(name.Tenant) != name.ID {
			return config.Namespace{}, false
		}
		namespaces, local = definition.Namespaces, name.Local
	}
	i := slices.IndexFunc(namespaces, func(ns config.Namespace) bool { return ns.Name == local })
	if i < 0 {
		return config.Namespace{}, false
	}
	return namespaces[i], true
}

// jobsFor returns the evictions of the given bytes, by namespace. That of a removed namespace frees nothing.
func (m *Monitor) jobsFor(shares map[string]int64) map[string]*eviction.Job {
	jobs := map[string]*eviction.Job{}
	for name, bytes := range shares {
		ns, found := m.definitionOf(name)
		in := m.opts.Redis.Namespace(name, entry.NewNodeID())
		evict := func(ctx context.Context, keys []string, goal cache.Eviction) (cache.Freed, error) {
			if !found {
				return cache.Freed{}, nil
			}
			return cache.EvictFrom(ctx, in, ns.Policy, keys, goal)
		}
		jobs[name] = &eviction.Job{Evict: evict, Goal: cache.Eviction{Free: bytes}}
	}
	return jobs
}
