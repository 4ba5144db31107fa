package registry

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/quota"
	"github.com/cocache/cocache/host/internal/usage"
)

const idleTimeout = 2 * time.Second

// catalog implements Catalog with definitions that a test sets.
type catalog struct {
	mu      sync.Mutex
	tenants map[string]*Tenant
	errs    map[string]error
	asked   map[string]int
	// afterLookup is called once, between a lookup and its return.
	afterLookup func()
}

func newCatalog() *catalog {
	return &catalog{tenants: map[string]*Tenant{}, errs: map[string]error{}, asked: map[string]int{}}
}

func (c *catalog) Tenant(_ context.Context, _ *config.Config, name string) (*Tenant, error) {
	c.mu.Lock()
	t, err, pause := c.tenants[name], c.errs[name], c.afterLookup
	c.asked[name]++
	c.afterLookup = nil
	c.mu.Unlock()
	if pause != nil {
		pause()
	}
	if t == nil && err == nil {
		err = ErrNoTenant
	}
	return t, err
}

func (c *catalog) Replicated() []string { return nil }

func (c *catalog) locked(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
}

// tenantFixture is a registry with a catalog.
type tenantFixture struct {
	fixture
	catalog *catalog
}

func withTenants(t *testing.T, test func(f tenantFixture)) {
	c := newCatalog()
	staged(t, []string{returning("users", "'of the file'")}, func(f fixture) { test(tenantFixture{f, c}) }, func(o *Options) {
		o.Catalog, o.Usage = c, usage.New(o.Redis, &quota.Monitor{Redis: o.Redis}, o.Log)
	})
}

// define creates or replaces a tenant, given as "name" or "name id".
func (f tenantFixture) define(tenant string, namespaces ...string) {
	name, id, _ := strings.Cut(tenant, " ")
	definition := &Tenant{ID: "id" + id, Namespaces: f.config(namespaces...).Namespaces, IdleTimeout: idleTimeout}
	f.catalog.locked(func() { f.catalog.tenants[name] = definition })
	f.Refresh(name)
}

func (f tenantFixture) delete(name string) {
	f.catalog.locked(func() { delete(f.catalog.tenants, name) })
	f.Refresh(name)
}

// pauseNextLookup holds the catalog's next answer back until resume is called.
func (f tenantFixture) pauseNextLookup() (resume func()) {
	resumed := make(chan struct{})
	f.catalog.locked(func() { f.catalog.afterLookup = func() { <-resumed } })
	return sync.OnceFunc(func() { close(resumed) })
}

func (f tenantFixture) wantOpen(what, names string) {
	f.Helper()
	synctest.Wait()
	f.want("open "+what, strings.Join(f.OpenTenantNamespaces(), " "), names)
}

// entry opens a namespace.
func (f tenantFixture) entry(name string) *entry {
	f.Helper()
	e, err := f.tenantEntry(f.Context(), nsname.Parse(name))
	if err != nil {
		f.Fatal(err)
	}
	return e
}

// idle lets every unused namespace close.
func idle() {
	time.Sleep(2 * idleTimeout)
	synctest.Wait()
}
