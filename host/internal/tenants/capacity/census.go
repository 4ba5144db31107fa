package capacity

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
)

// parsingBurst is how long a census parses definitions before it pauses for as long.
const parsingBurst = 20 * time.Millisecond

// census has the demand of every tenant, open or not. It parses each definition once per
// configuration, and again when it changes. It does nothing until its first update.
type census struct {
	catalog *catalog.Catalog
	turn    chan struct{}  // holds a value during an update
	cfg     *config.Config // guarded by turn; whose plans are applied

	mu         sync.Mutex
	stale      map[string]bool   // guarded by mu; tenants to be counted again; nil before the first update
	tenants    map[string]demand // guarded by mu
	quotaBytes int64             // guarded by mu; of all tenants
}

func newCensus(tenants *catalog.Catalog) *census {
	c := &census{catalog: tenants, turn: make(chan struct{}, 1), tenants: map[string]demand{}}
	tenants.Subscribe(func(change catalog.Change) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.stale != nil {
			c.stale[change.Tenant()] = true
		}
	})
	return c
}

// update counts the tenants that have changed. If ctx ends first, the next call continues.
func (c *census) update(ctx context.Context) {
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return
	}
	if cfg := c.catalog.Config(); cfg != c.cfg {
		if c.catalog.View(ctx, c.outdateAll) != nil {
			return
		}
		c.cfg = cfg
	}
	for resumed := time.Now(); ctx.Err() == nil && c.countOne(); {
		if time.Since(resumed) >= parsingBurst {
			time.Sleep(parsingBurst)
			resumed = time.Now()
		}
	}
}

func (c *census) outdateAll(t catalog.Turn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stale == nil {
		c.stale = map[string]bool{}
	}
	for e := range t.Entries() {
		c.stale[e.Name] = true
	}
}

// countOne reports false if no tenant is stale.
func (c *census) countOne() bool {
	name, found := c.takeStale()
	if !found {
		return false
	}
	var d demand
	definition, err := c.catalog.Peek(c.cfg, name)
	if err == nil { // a deleted or invalid tenant cannot write
		d = demandOf(definition.Namespaces, name+"/")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.quotaBytes += d.quotaBytes - c.tenants[name].quotaBytes
	c.tenants[name] = d
	if err != nil {
		delete(c.tenants, name)
	}
	return true
}

func (c *census) takeStale() (name string, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name := range c.stale {
		delete(c.stale, name)
		return name, true
	}
	return "", false
}

// total returns the demand of all tenants. Without withNames, it has only their quotas.
func (c *census) total(withNames bool) (all demand) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !withNames {
		return demand{quotaBytes: c.quotaBytes}
	}
	for _, d := range c.tenants {
		all.add(d)
	}
	return all
}

// caches returns the storage names of all tenants' caches.
func (c *census) caches() (names []string) {
	c.mu.Lock()
	tenants := maps.Clone(c.tenants) // because the catalog calls the census under its own lock
	c.mu.Unlock()
	for tenant, d := range tenants {
		prefix := nsname.Prefix(tenant, c.catalog.ID(tenant))
		for _, local := range d.caches {
			names = append(names, prefix+local)
		}
	}
	return names
}

// quotasOfOthers returns the sum of the quotas of all tenants but one.
func (c *census) quotasOfOthers(tenant string) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.quotaBytes - c.tenants[tenant].quotaBytes
}
