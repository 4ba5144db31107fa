package respapi

import (
	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/host/tenant"
	"github.com/cocache/cocache/runtime/loader"
)

// maxFillArgs leaves room for the TAG options of LEASE.FILL, whatever limits.max-batch-keys is.
const maxFillArgs = 2*loader.MaxEntryTags + 64

// tagCommands returns the commands whose arguments are tags, written like keys: namespace:tag.
func tagCommands() []*command {
	return []*command{
		{name: "tag.invalidate", arity: -2, scope: tenant.Write, sums: total,
			many:  rowOfMany{directory.KindCache: (*call).invalidateTags, directory.KindVersionedCache: (*call).invalidateTags},
			group: "tag", about: "Invalidates every entry that has one of the tags."},
	}
}

// invalidateTags counts each tag, since the number of its entries is unknown.
func (k *call) invalidateTags(p part) []outcome {
	all := make([]outcome, len(p.keys))
	if p.space.Tags == nil {
		for i := range all {
			all[i].Err = problem.NoTags()
		}
		return all
	}
	for i, invalidation := range p.space.Tags.InvalidateTags(k.writing(), p.keys) {
		all[i].count = 1
		if invalidation.Err != nil {
			all[i].Err = k.fault(p.space, invalidation.Err)
		}
	}
	return all
}
