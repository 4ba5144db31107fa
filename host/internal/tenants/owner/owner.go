// Package owner says whose share of an instance's memory and CPUs a namespace uses.
package owner

import (
	"slices"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/service/memory"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/loadmem"
	"github.com/cocache/cocache/internal/sched"
)

// Resources are what all namespaces of an instance share. The zero value limits nothing.
type Resources struct {
	Buffers *buffers.Budget
	CPU     *sched.Scheduler
	Loaders *loadmem.Budget
	Code    *memory.Code
}

// Shares are the access of one namespace to the Resources. The zero value limits nothing.
type Shares struct {
	Buffers buffers.Share
	Turns   sched.Turns
}

// Of returns the shares of a namespace. All namespaces that belong to no tenant have the operator's.
func (r Resources) Of(ns config.Namespace) Shares {
	tenant, weight := "", 1
	if belongsToTenant(ns) {
		tenant, weight = ns.TenantName(), ns.CPU.Weight
	}
	return Shares{Buffers: buffers.Share{Budget: r.Buffers, Tenant: tenant}, Turns: r.CPU.Turns(tenant, weight)}
}

// HasTenants reports whether the operator may have to share the buffers.
func HasTenants(cfg *config.Config) bool {
	return cfg.Tenants.Enabled() || slices.ContainsFunc(cfg.Namespaces, belongsToTenant)
}

func belongsToTenant(ns config.Namespace) bool {
	return ns.Tenant != "" || nsname.Parse(ns.Name).Tenant != ""
}
