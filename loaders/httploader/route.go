package httploader

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/net/urlnorm"
)

// Credentials says what a route does with the credentials of a GET or HEAD request.
type Credentials string

const (
	// PassCredentials sends the request to the origin, unless an immutable response is cached.
	// The empty string means the same.
	PassCredentials Credentials = "pass"
	// StripCredentials removes them.
	StripCredentials Credentials = "strip"
	// KeyCredentials caches separately for each set of credentials.
	KeyCredentials Credentials = "key"
	// ShareCredentials sends Authorization to the origin, and caches the response for everybody. It is for
	// origins that give a token to whoever asks. Other credentials are passed.
	ShareCredentials Credentials = "share"
)

// Options are the settings of one route.
type Options struct {
	Credentials Credentials
	// SharePublic lets requests with credentials fill and use the entries that have public or s-maxage.
	SharePublic bool
	// CredentialHeaders are the canonical names of credentials besides the common ones.
	CredentialHeaders []string
	// CredentialParameters are the names of query parameters that are credentials, besides the common ones.
	CredentialParameters []string
	// Vary has the canonical names of headers that select a response, whatever its Vary header says.
	Vary []string
	// NoImpliedVary says that Accept, Accept-Language and Origin select nothing, unless Vary has them.
	NoImpliedVary bool
	// HarmlessHeaders has the canonical names of headers that select nothing, besides the common ones.
	HarmlessHeaders Names
	// BypassHeaders has the canonical names of headers with which a request goes to the origin.
	BypassHeaders []string
	// DropSetCookie removes Set-Cookie from the origin's responses.
	DropSetCookie bool
	// PassHost forwards the client's Host header, and makes it part of the key.
	PassHost bool
	// ClientReload lets a request's Cache-Control header bypass or replace the cached response.
	ClientReload bool

	TTL     Lifetimes
	Query   QueryRule
	Cookies CookieRule
	// Tags and Invalidates are templates of the path's parameters, for responses and for writes.
	Tags, Invalidates []string
	// Purge has the networks whose PURGE requests invalidate. Without any, PURGE is a write like others.
	Purge []netip.Prefix
	// PurgeSecret must be in such a request too, if NeedsPurgeSecret is set. An empty one admits nobody.
	PurgeSecret      string
	NeedsPurgeSecret bool
}

// ShapesEntries reports whether the route's keys or entries differ from those of a route without options.
func (o *Options) ShapesEntries() bool {
	return o.changesMeaning() || len(o.CredentialHeaders)+len(o.CredentialParameters)+len(o.Vary) > 0 || o.Query.isSet()
}

// Sharing describes the settings that decide which clients share an entry. It is empty for the defaults.
// They have a record of their own, so they are not part of ShapesEntries.
func (o *Options) Sharing() string {
	credentials := cmp.Or(o.Credentials, PassCredentials)
	if !o.PassHost && !o.SharePublic && credentials == PassCredentials {
		return ""
	}
	return fmt.Sprint(credentials, " ", o.PassHost, o.SharePublic)
}

// changesMeaning reports whether the route has rules that an entry of another route may not satisfy.
// The query rule is none of them, because an entry always holds the response for its own key.
func (o *Options) changesMeaning() bool {
	return o.TTL.isSet() || len(o.Tags) > 0 || o.Cookies.isSet() || o.hasHeaderRules() || o.Credentials == ShareCredentials
}

func (o *Options) hasHeaderRules() bool {
	return o.NoImpliedVary || o.DropSetCookie || len(o.BypassHeaders)+len(o.HarmlessHeaders) > 0
}

// Normalization is equal for routes that give every query the same form.
func (o *Options) Normalization() string {
	if !o.Query.isSet() {
		return ""
	}
	return fmt.Sprintf("%q %q %t %q", asSet(o.Query.Ignore), asSet(o.Query.Only), o.Query.Sort, asSet(o.CredentialParameters))
}

func asSet[List ~[]string](list List) []string {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

// Route is a route that is ready for requests. It is immutable.
type Route struct {
	Options
	tagger Tagger
	// rules identifies the options that decide what an entry means. Entries record it, and serve only
	// routes with the same, so a changed rule takes effect at once. It is empty without such options.
	rules string
	// credentialHeaders has the hyphenated names of Options.CredentialHeaders, whose number has no limit.
	credentialHeaders map[string]bool
}

// Tagger expands Options.Tags.
type Tagger interface {
	// TagsOf returns the tags for the path of a key.
	TagsOf(path string) []string
	// Sources describes where in that path the parameters are.
	Sources() string
}

// NewRoute prepares a route. tagger may be nil if it has no tags.
func NewRoute(o Options, tagger Tagger) *Route {
	r, tagSources := &Route{Options: o, tagger: tagger, credentialHeaders: map[string]bool{}}, ""
	for _, name := range o.CredentialHeaders {
		r.credentialHeaders[hyphenated(name)] = true
	}
	if len(o.Tags) > 0 {
		tagSources = tagger.Sources()
	}
	if o.changesMeaning() || len(o.CredentialHeaders) > 0 {
		const bytesKept = 9
		text := fmt.Appendf(nil, "%d %d %q %q %q %q %q %q", o.TTL.Override, o.TTL.Status, asSet(o.Tags), tagSources,
			asSet(o.Cookies.Ignore), asSet(o.Cookies.Bypass), asSet(o.Cookies.Key), asSet(o.CredentialHeaders))
		if o.hasHeaderRules() { // only then, so that stored digests stay valid
			text = fmt.Appendf(text, " %t %t %q", o.NoImpliedVary, o.DropSetCookie, asSet(o.BypassHeaders))
		}
		if len(o.HarmlessHeaders) > 0 { // likewise
			text = fmt.Appendf(text, " %q", asSet(o.HarmlessHeaders))
		}
		if o.Credentials == ShareCredentials { // likewise
			text = append(text, " share"...)
		}
		r.rules = digestOf(text).String()[:2*bytesKept]
	}
	return r
}

// Shape is equal for routes that give a URL the same key and the same entries.
func (r *Route) Shape() string {
	return fmt.Sprintf("%q %q %q %q", r.rules, r.Normalization(), asSet(r.Vary), asSet(r.CredentialParameters))
}

// plainRoute serves the keys that no route has.
var plainRoute = new(Route)

// Routes finds the routes of a namespace from a key, for the callers that have no request.
type Routes interface {
	// Of returns the route that leads to a key's host and path, or else one that leads to that path, or nil.
	Of(host, path string) *Route
	// All returns the routes that lead to a path on any host.
	All(path string) []*Route
	// PassesHost reports whether a route with Options.PassHost serves a host.
	PassesHost(host string) bool
	// Digest identifies the rules that shape the namespace's entries. After a space follows a digest of
	// the routes' Sharing, if they have any. Either is empty without such settings.
	Digest() string
}

// routeOf returns the route whose rules apply to a key.
func (l *Loader) routeOf(host, target string) *Route {
	if l.config.Routes != nil {
		if route := l.config.Routes.Of(host, urlnorm.Target(pathOf(target))); route != nil {
			return route
		}
	}
	return plainRoute
}

func pathOf(target string) string {
	path, _, _ := strings.Cut(target, "?")
	return path
}

// Names are names of cookies, query parameters or headers. A final * stands for any rest.
type Names []string

// Match reports whether the list has a name.
func (names Names) Match(name string) bool {
	return slices.ContainsFunc(names, func(pattern string) bool {
		prefix, isPrefix := strings.CutSuffix(pattern, "*")
		return name == pattern || isPrefix && strings.HasPrefix(name, prefix)
	})
}
