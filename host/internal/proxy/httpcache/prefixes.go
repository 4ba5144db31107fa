package httpcache

import (
	"context"
	"strings"

	"github.com/cocache/cocache/runtime/cache"
)

// InvalidatePrefixes implements directory.PrefixInvalidator.
func (p *Proxy) InvalidatePrefixes(ctx context.Context, prefixes []string) []cache.Invalidation {
	return p.URLs().InvalidatePrefixes(ctx, prefixes)
}

// InvalidatePrefixes accepts any spelling of a host, and invalidates a path without a host on all
// hosts. A path and a question mark stand for that path with any query, or none.
// It refuses a prefix that no URL could have, because success would hide the mistake.
func (u URLs) InvalidatePrefixes(ctx context.Context, prefixes []string) []cache.Invalidation {
	outcomes := make([]cache.Invalidation, len(prefixes))
	var ofKeys, ofPaths, withoutQuery batch
	for i, prefix := range prefixes {
		normal, ok := u.loader.NormalPrefix(prefix)
		if path, query, hasQuery := strings.Cut(normal, "?"); ok && hasQuery && query == "" {
			withoutQuery.add(i, path)
		}
		switch {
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
	withoutQuery.send(ctx, u.InvalidateAll, outcomes)
	return outcomes
}
