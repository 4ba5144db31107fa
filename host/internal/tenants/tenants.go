// Package tenants is the API that creates, changes and deletes tenants. It checks requests against
// the plans. Package catalog has the records, and package purge removes the data of deleted ones.
//
// The errors of the API's methods are of type *problem.Problem.
package tenants

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/catalog"
	"github.com/cocache/cocache/host/internal/purge"
	"github.com/cocache/cocache/host/internal/usage"
)

// Registry compiles the tenants' code; *registry.Registry implements it.
type Registry interface {
	CheckTenant(ctx context.Context, name string, t *catalog.Tenant) error
}

// Usage accounts for what tenants use; *usage.Ledger implements it.
type Usage interface {
	Report(ctx context.Context, tenant, id string, namespaces []string) (usage.Report, error)
}

// Options are the parts of a service that the API depends on.
type Options struct {
	Catalog     *catalog.Catalog
	Registry    Registry
	Removals    *purge.Queue
	Usage       Usage
	Deployments Deployments
	Log         *slog.Logger
}

// Manager is safe for concurrent use.
type Manager struct {
	opts    Options
	catalog *catalog.Catalog
	parsers chan struct{} // slots for reading request bodies
	changes *prometheus.CounterVec

	resigned atomic.Pointer[config.Deploy] // whose keys have signed all deployments
	ctx      context.Context
	cancel   context.CancelFunc
	tasks    sync.WaitGroup
}

// New returns the API of a catalog. The caller must close it.
func New(o Options) *Manager {
	m := &Manager{opts: o, catalog: o.Catalog, parsers: make(chan struct{}, maxParsers), changes: newChangeCounter()}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	if m.catalog.Enabled() {
		m.tasks.Go(func() {
			for resign := m.resigner(); m.ctx.Err() == nil; {
				if m.catalog.Config() != nil {
					resign()
				}
				select {
				case <-m.ctx.Done():
				case <-time.After(catalog.PollInterval):
				}
			}
		})
	}
	return m
}

// Close stops a rotation of keys.
func (m *Manager) Close() {
	m.cancel()
	m.tasks.Wait()
}
