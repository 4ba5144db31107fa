package httploader

// The service does not use this file, but programs can reach it through loading.Source.HTTP.

import (
	"net/http"

	"github.com/cocache/cocache/internal/net/httpfield"
)

// RequestThrough is RequestOf for a request about whose header names nothing is known.
func (l *Loader) RequestThrough(client *http.Request, target string, trusted bool, o *Route) Request {
	return RequestOf(l, client, httpfield.Names{}, target, trusted, o)
}

// NewRequest is RequestThrough for a route with these options, except for their tags.
func (l *Loader) NewRequest(client *http.Request, target string, trusted bool, o *Options) Request {
	untagged := *o
	untagged.Tags = nil
	return l.RequestThrough(client, target, trusted, NewRoute(untagged, nil))
}

// PathTag returns the tag that the entries for a path and query have on all hosts. It reports false
// if the key has a host itself, or if no key of the namespace has one.
func (l *Loader) PathTag(key string) (string, bool) {
	if !l.OnAllHosts(key) {
		return "", false
	}
	return pathTag(l.routeOf("", key).identify(key).normal), true
}

// Invalidated returns the key and the tags whose invalidation removes a URL in any spelling.
func (l *Loader) Invalidated(url string) (key string, tags []string, ok bool) {
	keys, tags, ok := Invalidated(l, url)
	if !ok {
		return "", nil, false
	}
	return keys[0], tags, true
}

// NormalPrefix returns the first of InvalidatedPrefixes, and false if there is none.
func (l *Loader) NormalPrefix(prefix string) (string, bool) {
	if prefixes := InvalidatedPrefixes(l, prefix); prefixes != nil {
		return prefixes[0], true
	}
	return "", false
}

// VariantKey returns the slot to try after the given number of mismatches, the last of them with e.
func (r *Request) VariantKey(e Entry, mismatches int) string {
	return r.slotAt(r.audience, slotNumber(r.varyDigest(e.selector().names), r.route.rules, mismatches-1), 0).Key
}

// KeyOf returns the key of another path and query on the same host, which may have another route.
func (r *Request) KeyOf(target string) string {
	return r.host + r.loader.routeOf(r.host, target).identify(target).normal
}
