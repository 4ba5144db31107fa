package httpcache

import (
	"context"

	"github.com/cocache/cocache/runtime/cache"
)

// InvalidatePrefixes implements directory.PrefixInvalidator.
func (p *Proxy) InvalidatePrefixes(ctx context.Context, prefixes []string) []cache.Invalidation {
	return p.URLs().InvalidatePrefixes(ctx, prefixes)
}

// InvalidatePrefixes accepts any spelling of a host, and invalidates a path without a host on all
// hosts. It refuses a prefix that no URL could have, because success would hide the mistake.
func (u URLs) InvalidatePrefixes(ctx context.Context, prefixes []string) []cache.Invalidation {
	outcomes := make([]cache.Invalidation, len(prefixes))
	var ofKeys, ofPaths prefixBatch
	for i, prefix := range prefixes {
		switch normal, ok := u.loader.NormalPrefix(prefix); {
		case !ok:
			outcomes[i].Err = &cache.InvalidError{What: "prefix", Text: u.loader.PrefixSyntax()}
		case u.loader.OnAllHosts(normal):
			ofPaths.add(i, normal)
		default:
			ofKeys.add(i, normal)
		}
	}
	ofKeys.send(ctx, u.Cache.InvalidatePrefixes, outcomes)
	ofPaths.send(ctx, u.InvalidatePathPrefixes, outcomes)
	return outcomes
}

// prefixBatch is some of a call's prefixes, with their indexes in the call.
type prefixBatch struct {
	prefixes []string
	indexes  []int
}

func (b *prefixBatch) add(index int, prefix string) {
	b.prefixes, b.indexes = append(b.prefixes, prefix), append(b.indexes, index)
}

// send invalidates the prefixes, and stores each outcome at its prefix's index.
func (b *prefixBatch) send(ctx context.Context, invalidate func(context.Context, []string) []cache.Invalidation, outcomes []cache.Invalidation) {
	if len(b.prefixes) == 0 {
		return
	}
	for i, outcome := range invalidate(ctx, b.prefixes) {
		outcomes[b.indexes[i]] = outcome
	}
}
