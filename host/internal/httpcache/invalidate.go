package httpcache

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/httploader"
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
		x.invalidate(ctx, []string{x.request.Key()}, nil)
		return nil, err
	}
	var keys []string
	if status := resp.StatusCode; status < http.StatusBadRequest || status >= http.StatusInternalServerError {
		keys = append(keys, x.request.Key())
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

// resolve returns the path and query of a reference in the response for target, if it is on the same host.
func resolve(host, target, ref string) (string, bool) {
	base, err := url.ParseRequestURI(target)
	if err != nil {
		return "", false
	}
	u, err := base.Parse(ref)
	if err != nil || u.Opaque != "" || u.Host != "" && !strings.EqualFold(u.Host, host) {
		return "", false
	}
	return u.RequestURI(), true
}

// invalidate only logs failures, because the client needs the origin's response in any case.
func (p *Proxy) invalidate(ctx context.Context, keys, tags []string) {
	keys = slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return len(key) > p.policy.Limits.MaxKeyBytes })
	var errs []error
	for _, outcome := range append(p.cache.InvalidateAll(ctx, keys), p.cache.InvalidateTags(ctx, tags)...) {
		errs = append(errs, outcome.Err)
	}
	p.warn(errors.Join(errs...))
}

func (p *Proxy) warn(err error) {
	if err != nil && p.warnings.Due() {
		p.log.Warn("could not invalidate after a write to the origin; cached responses may be outdated until they expire", "error", err)
	}
}
