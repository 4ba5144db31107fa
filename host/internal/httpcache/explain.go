package httpcache

import (
	"context"

	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/runtime/explain"
)

const hostNeeded = "this key has no host, but a route with pass-host (--pass-host) caches each host separately. " +
	"To see a host's entry, put the clients' Host header before the path, as in localhost:8000/products/1. Without a host, "

// Explain accepts any spelling of a URL.
func (u URLs) Explain(ctx context.Context, url string) (explain.Explanation, error) {
	r, ok := u.loader.PlainRequest(url)
	if !ok {
		return u.Cache.Explain(ctx, url)
	}
	e, err := u.Cache.Explain(ctx, r.Key())
	if err != nil {
		return e, err
	}
	if entry := entryIn(e); r.IsAnonymous() && entry.IsMarkerForCredentials() {
		e = u.explainPast(ctx, e, r.VariantKey(entry, 1))
	}
	if u.loader.OnAllHosts(url) {
		e.Why = hostNeeded + e.Why
	}
	return e, nil
}

// explainPast takes the next read from the variant, which requests without credentials use instead of the marker.
func (u URLs) explainPast(ctx context.Context, marker explain.Explanation, variantKey string) explain.Explanation {
	variant, err := u.Cache.Explain(ctx, variantKey)
	if err != nil { // its key is too long, so those requests are not cached either
		return marker
	}
	if entryIn(variant).Reason() != httploader.Cacheable {
		marker.ResponseHead = variant.ResponseHead
	}
	marker.Next = explain.Next{Where: variant.Where, Why: "a request without credentials skips the pass marker and uses a key of its own; " + variant.Why}
	return marker
}

// entryIn returns the zero Entry if e has no response or marker.
func entryIn(e explain.Explanation) httploader.Entry {
	if e.ResponseHead == "" {
		return httploader.Entry{}
	}
	entry, _ := httploader.EntryOf(e.ResponseHead, httpvalue.ContentType)
	return entry
}
