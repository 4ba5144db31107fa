package httpcache

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/http1"
	"github.com/cocache/cocache/internal/httpfield"
	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/internal/urlnorm"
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
	sending := ctx
	if httpfield.IsGRPC(out.Header) { // canceling a call is part of that protocol
		sending = client
	}
	resp, err := x.send(sending, out)
	if err != nil {
		if !http1.WasNotSent(err) { // the origin may have committed
			x.invalidate(ctx, x.writtenKeys(), x.w.InvalidatedTags(), x.writtenCollections(0))
		}
		return nil, err
	}
	var keys, tags, collections []string
	if status := resp.StatusCode; status < http.StatusBadRequest || status >= http.StatusInternalServerError {
		keys, tags, collections = x.writtenKeys(), x.w.InvalidatedTags(), x.writtenCollections(status)
		for _, ref := range slices.Concat(resp.Header["Location"], resp.Header["Content-Location"]) {
			if target, ok := resolve(x.r.Host, x.target, ref); ok {
				keys = append(keys, x.urlOf(target))
			}
		}
	}
	groups, err := httploader.Groups(resp.Header["Cache-Group-Invalidation"])
	x.warn(err)
	x.invalidate(ctx, keys, append(tags, groups...), collections)
	resp.CloseWith(client)
	return resp, nil
}

// writtenKeys returns the keys that a write names by its URL or Destination. A write's query often holds
// only options or a signature, as in S3, and readers omit it. In a POST to "/" it usually selects an
// action instead, and such requests must not keep the home page out of the cache.
func (x *exchange) writtenKeys() []string {
	keys := []string{x.request.Key(), x.urlOf(x.target)}
	for _, path := range x.w.OtherPaths() {
		keys = append(keys, x.urlOf(path))
	}
	path, _, hasQuery := strings.Cut(x.target, "?")
	if hasQuery && (x.r.Method != http.MethodPost || path != "/") {
		keys = append(keys, x.urlOf(path))
	}
	if bare := strings.TrimRight(path, "/"); bare != path && bare != "" { // many origins ignore a final slash
		keys = append(keys, x.urlOf(bare))
	}
	if target, ok := x.destination(); ok {
		keys = append(keys, x.urlOf(target))
	}
	return keys
}

// urlOf returns a path and query of the request's host, as an invalidation names it.
func (x *exchange) urlOf(target string) string { return x.request.Host() + target }

// resolve returns the path and query of a reference in the response for target, if it is on the same host.
func resolve(host, target, ref string) (string, bool) {
	base, err := url.ParseRequestURI(urlnorm.Target(target))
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
func (p *Proxy) invalidate(ctx context.Context, keys, tags, collections []string) {
	var prefixes []string
	for _, key := range collections {
		prefixes = append(prefixes, key+"/")
		if strings.Contains(key, "/") { // the root has no spelling without its slash
			keys = append(keys, key)
		}
	}
	keys = slices.Compact(keys)
	var errs []error
	for _, outcome := range slices.Concat(p.URLs().InvalidateAll(ctx, keys), p.cache.InvalidateTags(ctx, tags), p.InvalidatePrefixes(ctx, prefixes)) {
		if invalid, ok := errors.AsType[*cache.InvalidError](outcome.Err); !ok || invalid.Limit == "" { // no entry's key is too long
			errs = append(errs, outcome.Err)
		}
	}
	p.warn(errors.Join(errs...))
}

func (p *Proxy) warn(err error) {
	if err != nil && p.warnings.Due() {
		p.log.Warn("could not invalidate after a write to the origin; cached responses may be outdated until they expire", "error", err)
	}
}
