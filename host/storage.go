package host

import (
	"context"

	"github.com/cocache/cocache/host/internal/quota"
	"github.com/cocache/cocache/runtime/cache"
)

// limitStorage applies the namespace's storage quota, if it has one. instead is the namespace
// that n replaces, or nil.
func (h *Host) limitStorage(n, instead *namespace, o *cache.Options) {
	if n.cfg.Storage.MaxBytes == 0 {
		return
	}
	var previous *quota.Quota
	if instead != nil {
		previous = instead.storage
	}
	n.storage = quota.New(h.redis, n.cfg.Name, n.cfg.Storage.MaxBytes, previous)
	o.Reserve = n.storage.Reserve
}

// monitorStorage keeps the quotas' estimates current until ctx ends.
func (h *Host) monitorStorage(ctx context.Context) {
	monitor := quota.Monitor{Redis: h.redis, Log: h.log, Quotas: func() (all []*quota.Quota) {
		for _, n := range h.now.Load().namespaces {
			if n.storage != nil {
				all = append(all, n.storage)
			}
		}
		return all
	}}
	monitor.Run(ctx)
}
