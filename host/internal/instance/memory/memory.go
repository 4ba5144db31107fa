// Package memory owns the budgets that all namespaces of an instance share, and fits them and the Go runtime into the
// memory limit. Package loadmem has the rule by which work waits, and docs/reference/resources.md states it for users.
package memory

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/loaders/sched"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/loader"
)

// containerInterval is how often the container's limit is read, because it can be resized while it runs.
const containerInterval = 2 * time.Second

// Resources are what all namespaces of an instance share. The zero value limits nothing, and supports only Of.
type Resources struct {
	Local   *l2.Budget      // cached values
	Buffers *buffers.Budget // large answers
	CPU     *sched.Scheduler
	Memory  *loadmem.Budget // the whole, and the loaders and requests in it

	*governor
}

// governor sizes the budgets.
type governor struct {
	process *process
	log     *slog.Logger

	mu     sync.Mutex // guards the following fields, and orders the changes of the budgets
	config *config.Config
	limit  Limit
}

// NewResources returns the budgets of a service. The caller must close them after the loaders.
func NewResources(cfg *config.Config, log *slog.Logger) Resources {
	r := Resources{Local: l2.NewBudget(0), Buffers: buffers.New(0), CPU: sched.NewForProcess(), Memory: loadmem.New(0)}
	r.governor = &governor{process: newProcess(r.Local, log), log: log, limit: currentLimit()}
	r.Resize(cfg)
	return r
}

// Close stops enforcing the limits.
func (r Resources) Close() {
	r.Memory.Close()
	r.process.close()
}

// Run follows the container's limit and paces the garbage collector, until ctx ends.
func (r Resources) Run(ctx context.Context) {
	var pacer sync.WaitGroup
	defer pacer.Wait()
	pacer.Go(func() { pace(ctx, r.Local.Used, func() int64 { return min(r.process.usualGarbage(), smallHeapGoal) }) })
	for wait.Sleep(ctx, containerInterval) {
		limit := currentLimit()
		r.mu.Lock()
		if limit != r.limit {
			r.log.Info("the memory limit has changed", "bytes", limit.Bytes)
			r.limit = limit
			r.apply()
		}
		r.mu.Unlock()
	}
}

// Resize applies the limits of a configuration. It evicts the cached values that exceed them.
func (r Resources) Resize(cfg *config.Config) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.config = cfg
	r.apply()
}

// apply requires mu.
func (r Resources) apply() {
	limit, set := r.limit, r.config.Limits
	hasTenants := r.config.Tenants.Enabled() || slices.ContainsFunc(r.config.Namespaces, belongsToTenant)
	r.Buffers.SetLimit(cmp.Or(set.MaxBufferBytes, limit.bufferBytes(set.MaxValueBytes, hasTenants)))
	buffers.SetHasTenants(r.Buffers, hasTenants)
	r.process.resize(limit.Bytes, cmp.Or(set.MaxLocalBytes, limit.localBytes()))
	r.Memory.SetLimit(cmp.Or(set.MaxLoaderMemory, limit.Bytes/3), set.MaxLoaderMemory > 0)
	bytes, reserve := limit.ceiling()
	overloaded := &cache.OverloadedError{Limit: cache.LimitMemory, Value: units.SizeText(limit.Bytes >> 20 << 20)}
	r.Memory.SetCeiling(loadmem.Ceiling{
		Bytes: bytes, Reserve: reserve, Margin: reserve, Host: r.process,
		Err: fmt.Errorf("%w: %w", loader.ErrHostResources, overloaded),
		Warn: func(owner string, held int64) {
			r.log.Warn("memory is short, so loads and requests wait or fail; raise the container's limit and GOMEMLIMIT, "+
				"or limit the owner that holds the most: its loaders' max-memory, or its rate-limit; many small scripts take less with js.isolation: shared",
				"owner", cmp.Or(nsname.Parse(owner).Tenant, owner, "clients without a token or a route"), "ownerBytes", held, "limitBytes", limit.Bytes)
		},
	})
}

// Shares are the access of one namespace to the Resources. The zero value limits nothing.
type Shares struct {
	Buffers  buffers.Share
	Turns    sched.Turns
	Requests loadmem.Share
}

// Of returns the shares of a namespace. All namespaces that belong to no tenant have the operator's buffers and turns.
func (r Resources) Of(ns config.Namespace) Shares {
	tenant, weight := "", 1
	if belongsToTenant(ns) {
		tenant, weight = ns.TenantName(), ns.CPU.Weight
	}
	return Shares{Buffers: buffers.Share{Budget: r.Buffers, Tenant: tenant}, Turns: r.CPU.Turns(tenant, weight),
		Requests: loadmem.Share{Budget: r.Memory, Tenant: ns.TenantName()}}
}

func belongsToTenant(ns config.Namespace) bool {
	return ns.Tenant != "" || nsname.Parse(ns.Name).Tenant != ""
}

// Usage tells what closes idle namespaces how many bytes to free.
type Usage struct {
	// Shortage is negative if there is room. It shows the effect of a closing only after the next garbage collection.
	Shortage    int64
	Collections uint64
	Limit       int64
}

// Usage returns the last measurement.
func (r Resources) Usage() Usage {
	shortage := r.Memory.Shortage()
	r.process.mu.Lock()
	defer r.process.mu.Unlock()
	return Usage{Shortage: shortage, Collections: r.process.collections, Limit: r.process.limit}
}
