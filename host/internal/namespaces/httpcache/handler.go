package httpcache

// This file has what differs for a namespace with a fetch handler, whose responses are values and never streams.

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/httpvalue"
)

// IsHandler reports whether the origin is a fetch handler.
func (p *Proxy) IsHandler() bool { return p.isHandler }

// ServeVisit is Serve for a GET or HEAD request to a fetch handler.
func (p *Proxy) ServeVisit(w Client, v *httploader.Visit, want cache.Want) *problem.Problem {
	x, _ := exchanges.Get().(*exchange)
	x.Proxy = p
	x.w = w
	x.r = v.Client
	defer x.recycle()
	switch err := x.request.DescribeVisit(p.loader, v); {
	case errors.Is(err, httploader.ErrInvalidKey):
		return problemOf(v.Client.Context(), &cache.InvalidError{What: "key", Text: err.Error()})
	case err != nil:
		return problem.InvalidRequest(err.Error())
	}
	return x.serveCached(v.Client.Context(), want)
}

// serveOwnValue answers with the response that the handler has made for this request alone.
func (x *exchange) serveOwnValue(ctx context.Context, want cache.Want, m *match, fwd string) (refused *problem.Problem) {
	own := m.private
	m.found = lookupOfOwn(own.Value)
	if !x.hold(m, buffers.Essential) {
		*m = match{} // frees the response's memory
		return x.serveWithoutRoom(ctx, want)
	}
	failed := x.countPass(ctx, own.Reason, nil, func() error {
		x.relayed = &relayed{status: own.StatusCode}
		refused = x.w.WriteValue(m.Key, m.found, cacheStatus(fwd, own.StatusCode, own.Reason.String()))
		return nil
	})
	return cmp.Or(refused, failed)
}

// lookupOfOwn takes over a response that is not stored.
func lookupOfOwn(value []byte) cache.Lookup {
	return cache.Lookup{Kind: cache.Value, Source: cache.FromLoader, Value: stringOf(value), ContentType: httpvalue.ContentType}
}

// unwrap restores a handler's plain value or "not found". e is the entry in found.
func unwrap(found *cache.Lookup, e httploader.Entry) {
	value, contentType, exists, ok := e.Unwrapped()
	if !ok {
		return
	}
	found.Value, found.ContentType = value, contentType
	found.Derived, found.LocalTTL = nil, 0 // it is no longer the copy in memory
	if !exists {
		found.Kind = cache.Absent
	}
}

// Verified is the namespace of a fetch handler for verify. It compares the only response for a URL with that for the
// same host. Of several, it takes the one that a reader with the key gets.
type Verified struct{ *Proxy }

// Read implements verify.Cache.
func (v Verified) Read(ctx context.Context, key string, want cache.Want) (cache.Lookup, error) {
	found, r, err := v.readAnyHost(ctx, key, want)
	if r == nil && err == nil {
		return v.Proxy.Read(ctx, key, want)
	}
	return found, err
}

// readAnyHost returns no request unless the URL's key has a response for one that verify may choose.
func (v Verified) readAnyHost(ctx context.Context, key string, want cache.Want) (cache.Lookup, *httploader.Request, error) {
	found, err := v.cache.Read(ctx, key, want)
	entry, _ := httploader.EntryOf(found.Value, found.ContentType)
	r, ok := v.loader.RequestLike(key, entry)
	if !ok || httploader.NamedHeaders(ctx) != nil {
		return cache.Lookup{Kind: cache.Unpopulated}, nil, err
	}
	unwrap(&found, entry)
	return found, &r, err
}

// LoadUncached implements verify.Cache.
func (v Verified) LoadUncached(ctx context.Context, key string) (cache.Lookup, error) {
	if _, r, _ := v.readAnyHost(ctx, key, cache.Want{Held: true}); r != nil {
		return v.loadUncached(ctx, r, key)
	}
	return v.Proxy.LoadUncached(ctx, key)
}

// PrepareTrial returns a context in which httploader.LoadKey asks for the same scheme and host as LoadUncached.
// It reports false unless the key has a cached response, because other requests may not be safe to repeat.
func (v Verified) PrepareTrial(ctx context.Context, key string) (context.Context, bool) {
	want := cache.Want{Held: true}
	found, r, err := v.readAnyHost(ctx, key, want)
	if r == nil && err == nil {
		plain, _ := v.loader.PlainRequest(key) // Read finds nothing for an invalid key
		r = &plain
		found, err = v.Proxy.Read(ctx, key, want)
	}
	return httploader.WithSiteOf(ctx, r), err == nil && (found.Kind == cache.Value || found.Kind == cache.Absent)
}

// AnySpelling is the cache of a script that has a load function, or is not yet open. Another instance may run a
// fetch handler, so an invalidation of a path also reaches its normal spelling.
type AnySpelling struct {
	*cache.Cache
	Bill Bill
	// KeysArePaths is as in httploader.Config. An invalidation of any other key then reaches the page that it may mean.
	KeysArePaths bool
}

// InvalidateAll implements directory.Invalidator.
func (s AnySpelling) InvalidateAll(ctx context.Context, keys []string) []cache.Invalidation {
	return s.invalidate(ctx, keys, httploader.InvalidatedKeys, s.Bill.free(s.Cache.InvalidateAll))
}

// InvalidatePrefixes implements directory.PrefixInvalidator.
func (s AnySpelling) InvalidatePrefixes(ctx context.Context, prefixes []string) []cache.Invalidation {
	return s.invalidate(ctx, prefixes, httploader.InvalidatedKeyPrefixes, s.Bill.freePrefixes(s.Cache.InvalidatePrefixes))
}

func (s AnySpelling) invalidate(ctx context.Context, names []string, spellings func(string) []string, send invalidator) []cache.Invalidation {
	var all batch
	for i, name := range names {
		forms := spellings(name)
		if s.KeysArePaths {
			for _, path := range httploader.MeantPaths(name) {
				for _, form := range spellings(path) {
					if !slices.Contains(forms, form) {
						forms = append(forms, form)
					}
				}
			}
		}
		all.add(i, withoutLongAliases(s.Cache, forms)...)
	}
	outcomes := make([]cache.Invalidation, len(names))
	all.send(ctx, send, outcomes)
	return s.Bill.charge(outcomes)
}
