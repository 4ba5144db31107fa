package respapi

import (
	"slices"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// maxFillArgs leaves room for the TAG options of LEASE.FILL, whatever limits.max-batch-keys is.
const maxFillArgs = 2*loader.MaxEntryTags + 64

const errNoPrefixes refusal = "ERR this namespace does not support invalidation by prefix"

// invalidateCommands returns the commands whose arguments are tags or prefixes, written like keys:
// namespace:tag or namespace:prefix.
func invalidateCommands() []*command {
	return []*command{
		{name: "tag.invalidate", arity: -2, scope: auth.Write, kind: account.Invalidation, sums: total,
			many:  rowOfMany{directory.KindCache: (*call).invalidateTags, directory.KindVersionedCache: (*call).invalidateTags},
			group: "tag", about: "Invalidates every entry that has one of the tags."},
		{name: "tag.expire", arity: -2, scope: auth.Write, kind: account.Invalidation, sums: total,
			many:  rowOfMany{directory.KindCache: (*call).expireTags, directory.KindVersionedCache: (*call).expireTags},
			group: "tag", about: "Starts the grace period of every entry that has one of the tags."},
		{name: "prefix.invalidate", arity: -2, scope: auth.Write, kind: account.Invalidation, sums: total,
			many:  rowOfMany{directory.KindCache: (*call).invalidatePrefixes, directory.KindVersionedCache: (*call).invalidatePrefixes},
			group: "prefix", about: "Invalidates every key that starts with one of the prefixes."},
	}
}

func (k *call) invalidateTags(p part) []outcome {
	if p.space.Tags == nil {
		return failEach(p, problem.NoTags())
	}
	return k.countEach(p, p.space.Tags.InvalidateTags(k.writing(), p.keys))
}

func (k *call) expireTags(p part) []outcome {
	if p.space.Tags == nil {
		return failEach(p, problem.NoTags())
	}
	return k.countEach(p, p.space.Tags.ExpireTags(k.writing(), p.keys))
}

func (k *call) invalidatePrefixes(p part) []outcome {
	if p.space.Prefixes == nil {
		return failEach(p, errNoPrefixes)
	}
	return k.countEach(p, p.space.Prefixes.InvalidatePrefixes(k.writing(), p.keys))
}

func failEach(p part, err error) []outcome {
	return slices.Repeat([]outcome{{Err: err}}, len(p.keys))
}

// countEach counts each tag or prefix as one, since the number of its entries is unknown.
func (k *call) countEach(p part, invalidations []cache.Invalidation) []outcome {
	all := make([]outcome, len(invalidations))
	for i, invalidation := range invalidations {
		all[i].count = 1
		if invalidation.Err != nil {
			all[i].Err = k.fault(p.space, invalidation.Err)
		}
	}
	return all
}
