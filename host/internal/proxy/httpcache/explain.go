package httpcache

import (
	"context"
	"strings"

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
		return u.explainInvalid(ctx, url)
	}
	e, err := u.Cache.Explain(ctx, r.Key())
	if err != nil {
		return e, err
	}
	if entry := entryIn(e); r.IsAnonymous() && entry.IsMarkerForCredentials() {
		e = u.explainPast(ctx, e, r.VariantKey(entry, 1))
	}
	e.Why += describeVariant(entryIn(e), &r) + u.proxy.cookies.explanation(cookiePasses) + u.proxy.unlisted.explanation(unlistedMisses)
	if u.loader.OnAllHosts(url) {
		e.Why = hostNeeded + e.Why
	}
	return e, nil
}

// describeVariant returns further clauses about the requests that an entry is for, or "".
func describeVariant(entry httploader.Entry, r *httploader.Request) (text string) {
	if origin := httploader.OriginOf(entry); origin != "" {
		return "; the response is for " + origin + ", and any other scheme or host has an entry of its own"
	}
	if names := httploader.SelectingHeaders(entry, r); len(names) > 0 {
		text = "; the response is one variant, and a request with other values of " + alternatives(names) + " has an entry of its own"
	}
	if httploader.HasGuessedLifetime(entry) {
		text += "; the origin has stated no lifetime, so every request header that is not known to be harmless selects a variant"
	}
	return text
}

// explainInvalid is for a key that no request has. It can still have an entry, such as a variant.
func (u URLs) explainInvalid(ctx context.Context, key string) (explain.Explanation, error) {
	e, err := u.Cache.Explain(ctx, key)
	if err == nil && e.Where == "loader" {
		e.Next = explain.Next{Where: "error", Why: "no request has this key; " + u.loader.KeySyntax()}
	}
	return e, err
}

func alternatives(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " or " + names[last]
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
