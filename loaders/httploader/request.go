package httploader

import (
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/internal/net/urlnorm"
	"github.com/cocache/cocache/runtime/httpvalue"
)

// Request is a client's request as the origin sees it. It is not safe for concurrent use.
type Request struct {
	loader  *Loader
	client  *http.Request   // nil once it is no longer needed
	names   httpfield.Names // of the client's headers
	route   *Route
	trusted bool
	host    string // to forward; empty for the origin's own
	asked   string // the client's path and query
	urlForms
	site     site // zero unless the origin is a fetch handler
	cookies  cookies
	audience string
	header   http.Header // nil until it is needed, which it is not for most hits
	omitted  http.Header // what header lacks because of Route.omits; set with it

	hopByHop         hopByHop
	bypassHeader     bool   // it has one of Options.BypassHeaders
	omitsNegotiation bool   // see Route.omitsNegotiation
	standsIn         bool   // see Plain
	onlyCookies      bool   // it has credentials, and all are cookies
	unusual          bool   // a header is not ordinary
	hasUnderscore    bool   // in the name of a header
	location         digest // see locationDigest
	located          bool   // location is set
}

// NewRequest describes a client's request for target, a path and query. names are those of its headers. trusted
// reports that the client is a proxy whose forwarding headers can be believed.
func (l *Loader) NewRequest(client *http.Request, names httpfield.Names, target string, trusted bool, o *Route) Request {
	r := Request{loader: l, client: client, names: names, route: o, trusted: trusted, asked: target, urlForms: o.identify(target)}
	if r.sent().Lines("Connection") != nil {
		r.hopByHop = hopByHopOf(client.Header)
	}
	if o.PassHost {
		r.host = NormalHost(client.Host)
	}
	credentials, locating := make([]string, 0, 4), make([]string, 0, 4)
	r.omitsNegotiation = o.omitsNegotiation(client.Header)
	r.bypassHeader = r.hasAny(o.BypassHeaders)
	if r.bypassHeader {
		r.cookies.bypass = true // so that it keeps its cookies and credentials
	} else if o.Cookies.isSet() && isRead(client.Method) && !r.hopByHop.has("Cookie") {
		r.cookies = o.Cookies.apply(client.Header["Cookie"], o.Credentials == StripCredentials)
	}
	if r.cookies.identifies {
		credentials = append(credentials, "Cookie")
	}
	examined := client.Header
	if names.AreOrdinary() && len(o.CredentialHeaders) == 0 {
		examined = nil
	}
	for name := range examined {
		ordinary := httpfield.IsOrdinary(name)
		r.unusual = r.unusual || !ordinary && name != "Cookie"
		r.hasUnderscore = r.hasUnderscore || strings.IndexByte(name, '_') >= 0
		switch {
		case ordinary && len(o.CredentialHeaders) == 0, r.withholds(name):
		case name == "Cookie" && slices.Equal(client.Header[name], []string{""}): // left by a proxy that removes cookies
		case r.isCredential(name):
			credentials = append(credentials, name)
		case locates(name) && !o.omits(name):
			locating = append(locating, name)
		}
	}
	if o.Credentials == ShareCredentials && isRead(client.Method) && !r.cookies.bypass && slices.Equal(credentials, []string{"Authorization"}) {
		credentials = nil
	}
	r.audience = r.audienceOf(credentials)
	r.onlyCookies = len(credentials) == 1 && credentials[0] == "Cookie" && r.credential == noCredential
	r.location, r.located = r.locationDigest(locating, client.TLS != nil)
	return r
}

func (r *Request) sent() httpfield.Header {
	return httpfield.Header{Map: r.client.Header, Names: r.names}
}

// hasAny reports whether the origin would get one of the named headers.
func (r *Request) hasAny(names []string) bool {
	if len(names) == 0 { // cheaper than an empty loop over a map
		return false
	}
	for sent := range r.client.Header {
		if slices.ContainsFunc(names, func(name string) bool { return sameHeader(name, sent) }) && !r.hopByHop.stops(sent, r.trusted) {
			return true
		}
	}
	return false
}

// HasBypassHeader reports whether the route sends the request to the origin because of a header.
func (r *Request) HasBypassHeader() bool { return r.bypassHeader }

// IsOrdinary reports whether a request has only the headers that browsers send for any page. None of them
// keeps a request from the cache, except by its value.
func (r *Request) IsOrdinary() bool { return !r.unusual }

func isRead(method string) bool { return method == http.MethodGet || method == http.MethodHead }

// NormalHost returns a host as keys have it: in lower case, and without a default port.
func NormalHost(host string) string {
	return strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(host), ":80"), ":443")
}

// KeySyntax explains why PlainRequest refuses a key.
func (l *Loader) KeySyntax() string {
	if l.handler != nil {
		return handlerKeySyntax
	}
	if l.config.PassHost {
		return "it must be a path with an optional query and an optional host of the routes, and no scheme, such as /products/1 or shop.example.com/products/1?lang=en; write a space as %20"
	}
	return "it must be a path with an optional query, such as /products/1?lang=en; write a space as %20"
}

// PlainRequest describes a GET without credentials for a key. It reports false if no route could
// have that key. The request's own Key is the normal spelling.
func (l *Loader) PlainRequest(key string) (Request, bool) {
	if l.handler != nil {
		return l.requestTo(l.keySite(), key)
	}
	host, target, ok := l.splitKey(key)
	if !ok || !l.servesHost(host) {
		return Request{}, false
	}
	return l.plainRequest(l.routeOf(host, target), host, target), true
}

// Plain returns the PlainRequest that stands in for r. It has nothing of r's client but the key. Nobody has
// asked for its response, and a filter for bots may refuse it, so only a success is stored.
func (r *Request) Plain() *Request {
	plain := r.loader.plainRequest(r.route, r.host, urlnorm.Target(r.target))
	plain.standsIn = true
	return &plain
}

func (l *Loader) plainRequest(route *Route, host, target string) Request {
	r := Request{loader: l, route: route, host: host, asked: target, urlForms: route.identify(target), header: http.Header{
		"User-Agent": {"cocache-loader"}, "Accept": {"*/*"}, "Via": {"1.1 " + l.via}}}
	if r.credential != noCredential {
		r.audience = unkeyed
	}
	r.location, r.located = r.locationDigest(nil, false)
	return r
}

// Valid reports whether the request can be forwarded. The key of a valid request is never that of
// a variant, or of another host's URL.
func (r *Request) Valid() bool { return isValid(r.host, r.asked) }

func isValid(host, target string) bool {
	for i := range len(target) {
		if c := target[i]; c <= ' ' || c == 0x7f {
			return false
		}
	}
	return strings.HasPrefix(target, "/") && httpguts.ValidHostHeader(host)
}

// Key returns the key of the request's URL.
func (r *Request) Key() string { return r.host + r.normal }

// HasBypassCookie reports whether the route sends the request to the origin because of a cookie.
func (r *Request) HasBypassCookie() bool { return r.cookies.bypass && !r.bypassHeader }

// Host returns the Host header to forward, or "" for the origin's own.
func (r *Request) Host() string { return r.host }

// IsAnonymous reports whether the origin gets no credentials.
func (r *Request) IsAnonymous() bool { return r.audience == anonymous }

// Looped reports whether the request has already passed through this loader.
func (r *Request) Looped() bool {
	return slices.ContainsFunc(r.sent().Lines("Via"), func(via string) bool { return strings.Contains(via, r.loader.via) })
}

// PassedHeader returns the end-to-end headers of a request whose response is not stored. The caller may change the map.
func (r *Request) PassedHeader() http.Header {
	h := maps.Clone(r.Header())
	maps.Copy(h, r.omitted)
	if r.cookies.leavesOut {
		h["Cookie"] = r.cookies.forPass
	}
	return h
}

// Header returns the end-to-end headers of a request that may fill. The caller must not change them.
func (r *Request) Header() http.Header {
	if r.header != nil {
		return r.header
	}
	client := r.client
	h := make(http.Header, len(client.Header)+4)
	for name, values := range client.Header {
		switch {
		case r.withholds(name):
		case !r.route.omits(name):
			h[name] = slices.Clip(values)
		case r.omitted == nil:
			r.omitted = http.Header{name: slices.Clip(values)}
		default:
			r.omitted[name] = slices.Clip(values)
		}
	}
	if r.cookies.forFill != nil {
		h["Cookie"] = slices.Clip(r.cookies.forFill)
	}
	if address, _, err := net.SplitHostPort(client.RemoteAddr); err == nil {
		h["X-Forwarded-For"] = []string{strings.Join(append(h["X-Forwarded-For"], address), ", ")}
	}
	if client.TLS != nil {
		setDefault(h, "X-Forwarded-Proto", "https")
	} else {
		setDefault(h, "X-Forwarded-Proto", "http")
	}
	if r.host != "" { // a host that is not in the key would let one client change what others get
		setDefault(h, "X-Forwarded-Host", r.host)
	}
	setDefault(h, "User-Agent", "") // or net/http would send its own
	h["Via"] = append(h["Via"], strings.TrimPrefix(client.Proto, "HTTP/")+" "+r.loader.via)
	httpvalue.RestoreETags(h)
	r.header = h
	return h
}

// withholds reports whether a header of the client is kept from the origin.
func (r *Request) withholds(name string) bool {
	if r.hopByHop.stops(name, r.trusted) || r.cookies.filtered && name == "Cookie" || r.loader.replaces(name) {
		return true
	}
	return r.route.Credentials == StripCredentials && isRead(r.client.Method) && !r.cookies.bypass && r.isCredential(name)
}

// forwarded is Header()[name] without the allocations, for a header that Header never sets itself.
func (r *Request) forwarded(name string) []string {
	if r.header != nil {
		return r.header[name]
	}
	if r.cookies.filtered && name == "Cookie" {
		return r.cookies.forFill
	}
	values := r.client.Header[name]
	if values == nil || r.withholds(name) || r.route.omits(name) {
		return nil
	}
	return values
}

func setDefault(h http.Header, name, value string) {
	if h[name] == nil {
		h[name] = []string{value}
	}
}

// isForwarding reports whether a header tells the origin another client, host or URL than the
// request has.
func isForwarding(name string) bool {
	name = hyphenated(name)
	switch name {
	case "Forwarded", "X-Real-Ip", "X-Host", "X-Rewrite-Url", "X-Url-Scheme":
		return true
	}
	return strings.HasPrefix(name, "X-Forwarded-") || strings.HasPrefix(name, "X-Original-")
}
