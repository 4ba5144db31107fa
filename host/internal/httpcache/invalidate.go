package httpcache

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/runtime/cache"
)

func isSafe(method string) bool {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodTrace, "QUERY", "PROPFIND":
		return true
	}
	return false
}

// write forwards an unsafe request, and invalidates what it may have changed before the client can
// learn the outcome (RFC 9111, section 4.4). It waits for the origin even if the client leaves,
// because an invalidation before the origin's commit would achieve nothing.
func (x *exchange) write(out *http.Request) (*httploader.Response, error) {
	client := out.Context()
	ctx := context.WithoutCancel(client)
	resp, err := x.send(ctx, out)
	if err != nil { // the origin may have committed
		x.invalidate(ctx, x.writtenKeys(), nil)
		return nil, err
	}
	var keys []string
	if status := resp.StatusCode; status < http.StatusBadRequest || status >= http.StatusInternalServerError {
		keys = x.writtenKeys()
		for _, ref := range slices.Concat(resp.Header["Location"], resp.Header["Content-Location"]) {
			if target, ok := resolve(x.r.Host, x.target, ref); ok {
				keys = append(keys, x.request.KeyOf(target))
			}
		}
	}
	groups, err := httploader.Groups(resp.Header["Cache-Group-Invalidation"])
	x.warn(err)
	x.invalidate(ctx, keys, groups)
	resp.CloseWith(client)
	return resp, nil
}

// writtenKeys returns the keys that a write names by its URL. The query of a PUT, PATCH or DELETE often
// holds only options or a signature, as in S3, and readers omit it. That of a POST often selects an
// action instead, so such requests to "/" must not keep the home page out of the cache.
func (x *exchange) writtenKeys() []string {
	keys := []string{x.request.Key()}
	if path, _, hasQuery := strings.Cut(x.target, "?"); hasQuery && x.r.Method != http.MethodPost {
		keys = append(keys, x.request.KeyOf(path))
	}
	return keys
}

// resolve returns the path and query of a reference in the response for target, if it is on the same host.
func resolve(host, target, ref string) (string, bool) {
	base, err := url.ParseRequestURI(target)
	if err != nil {
		return "", false
	}
	u, err := base.Parse(ref)
	if err != nil || u.Opaque != "" || u.Host != "" && httploader.NormalHost(u.Host) != httploader.NormalHost(host) {
		return "", false
	}
	return u.RequestURI(), true
}

// invalidate only logs failures, because the client needs the origin's response in any case.
func (p *Proxy) invalidate(ctx context.Context, keys, tags []string) {
	keys = slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return len(key) > p.policy.Limits.MaxKeyBytes })
	var errs []error
	for _, outcome := range append(p.URLs().InvalidateAll(ctx, keys), p.cache.InvalidateTags(ctx, tags)...) {
		errs = append(errs, outcome.Err)
	}
	p.warn(errors.Join(errs...))
}

func (p *Proxy) warn(err error) {
	if err != nil && p.warnings.Due() {
		p.log.Warn("could not invalidate after a write to the origin; cached responses may be outdated until they expire", "error", err)
	}
}

// InvalidateAll implements directory.Invalidator. It refuses a key that no route could have, because
// success would hide the mistake.
func (p *Proxy) InvalidateAll(ctx context.Context, keys []string) []cache.Invalidation {
	outcomes := make([]cache.Invalidation, len(keys))
	var valid []string
	var at []int
	for i, key := range keys {
		if _, ok := p.loader.PlainRequest(key); ok {
			valid, at = append(valid, key), append(at, i)
		} else {
			outcomes[i].Err = &cache.InvalidError{What: "key", Text: p.loader.KeySyntax()}
		}
	}
	for j, outcome := range p.URLs().InvalidateAll(ctx, valid) {
		outcomes[at[j]] = outcome
	}
	return outcomes
}

// URLs is the namespace's cache for writers whose keys come from data, such as invalidate-on rules.
type URLs struct {
	*cache.Cache
	loader *httploader.Loader
}

// URLs returns the namespace's cache, with invalidations that understand hosts.
func (p *Proxy) URLs() URLs { return URLs{p.cache, p.loader} }

// InvalidateAll accepts any spelling of a host, and invalidates a path without a host on all hosts.
func (u URLs) InvalidateAll(ctx context.Context, keys []string) []cache.Invalidation {
	keys = slices.Clone(keys)
	var tags []string
	var at []int
	for i, key := range keys {
		if tag, ok := u.loader.PathTag(key); ok {
			tags, at = append(tags, tag), append(at, i)
		} else if r, ok := u.loader.PlainRequest(key); ok {
			keys[i] = r.Key()
		}
	}
	outcomes := u.Cache.InvalidateAll(ctx, keys)
	for j, ofTag := range u.InvalidateTags(ctx, tags) {
		o := &outcomes[at[j]]
		o.Queued, o.Err = o.Queued || ofTag.Queued, cmp.Or(o.Err, ofTag.Err)
	}
	return outcomes
}
