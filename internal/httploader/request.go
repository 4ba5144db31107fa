package httploader

import (
	"net"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// Credentials says what a route does with the credentials of a GET or HEAD request.
type Credentials string

const (
	// PassCredentials sends the request to the origin, and shares only public responses with it.
	// The empty string means the same.
	PassCredentials Credentials = "pass"
	// StripCredentials removes them.
	StripCredentials Credentials = "strip"
	// KeyCredentials caches separately for each set of credentials.
	KeyCredentials Credentials = "key"
)

// Options are the settings of one route.
type Options struct {
	Credentials Credentials
	// CredentialHeaders are the canonical names of credentials besides the common ones.
	CredentialHeaders []string
	// CredentialParameters are the names of query parameters that are credentials, besides the common ones.
	CredentialParameters []string
	// VaryHeaders are the canonical names of headers that select a response, whatever its Vary says.
	VaryHeaders []string
	// PassHost forwards the client's Host header, and makes it part of the key.
	PassHost bool
	// ClientReload lets a request's Cache-Control header bypass or replace the cached response.
	ClientReload bool
}

// Request is a client's request as the origin sees it. It is not safe for concurrent use.
type Request struct {
	loader   *Loader
	client   *http.Request // nil once it is no longer needed
	options  *Options
	trusted  bool
	host     string // to forward; empty for the origin's own
	target   string
	audience string
	header   http.Header // nil until it is needed, which it is not for most hits

	hopByHop      hopByHop
	hasUnderscore bool   // in the name of a header
	location      digest // see locationDigest
	located       bool   // location is set
}

// NewRequest describes a client's request for target, a path and query. trusted reports that the
// client is a proxy whose forwarding headers can be believed.
func (l *Loader) NewRequest(client *http.Request, target string, trusted bool, o *Options) Request {
	r := Request{loader: l, client: client, options: o, trusted: trusted, target: target, hopByHop: hopByHopOf(client.Header)}
	if o.PassHost {
		r.host = NormalHost(client.Host)
	}
	credentials, locating := make([]string, 0, 4), make([]string, 0, 4)
	for name := range client.Header {
		r.hasUnderscore = r.hasUnderscore || strings.Contains(name, "_")
		switch {
		case isOrdinary(name) && len(o.CredentialHeaders) == 0, r.withholds(name):
		case r.isCredential(name):
			credentials = append(credentials, name)
		case locates(name):
			locating = append(locating, name)
		}
	}
	r.audience = r.audienceOf(credentials)
	if len(locating) > 0 || client.TLS != nil || len(o.VaryHeaders) > 0 {
		r.location, r.located = r.locationDigest(locating)
	}
	return r
}

// NormalHost returns a host as keys have it: in lower case, and without a default port.
func NormalHost(host string) string {
	return strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(host), ":80"), ":443")
}

// KeySyntax explains why PlainRequest refuses a key.
func (l *Loader) KeySyntax() string {
	if l.config.PassHost {
		return "it must be a path with an optional host and query, and no scheme, such as /products/1 or shop.example.com/products/1?lang=en"
	}
	return "it must be a path with an optional query, such as /products/1?lang=en"
}

// PlainRequest describes a GET without credentials for a key. It reports false if no route could
// have that key. The request's own Key is the normal spelling.
func (l *Loader) PlainRequest(key string) (Request, bool) {
	slash := strings.IndexByte(key, '/')
	if slash < 0 || slash > 0 && (!l.config.PassHost || key[slash-1] == ':') || strings.Contains(key, "#") {
		return Request{}, false
	}
	r := Request{loader: l, host: NormalHost(key[:slash]), target: key[slash:], header: http.Header{
		"User-Agent": {"cocache-loader"}, "Accept": {"*/*"}, "Via": {"1.1 " + l.via}}}
	if credentialParameterOf(r.target, nil) != noCredential {
		r.audience = unkeyed
	}
	return r, r.Valid()
}

// Valid reports whether the request can be forwarded. The key of a valid request is never that of
// a variant, or of another host's URL.
func (r *Request) Valid() bool {
	for i := range len(r.target) {
		if c := r.target[i]; c <= ' ' || c == 0x7f {
			return false
		}
	}
	return strings.HasPrefix(r.target, "/") && httpguts.ValidHostHeader(r.host)
}

// Key returns the key of the request's URL.
func (r *Request) Key() string { return r.KeyOf(r.target) }

// KeyOf returns the key of another path and query on the same host.
func (r *Request) KeyOf(target string) string { return r.host + target }

// Host returns the Host header to forward, or "" for the origin's own.
func (r *Request) Host() string { return r.host }

// IsAnonymous reports whether the origin gets no credentials.
func (r *Request) IsAnonymous() bool { return r.audience == anonymous }

// Looped reports whether the request has already passed through this loader.
func (r *Request) Looped() bool {
	return slices.ContainsFunc(r.client.Header["Via"], func(via string) bool { return strings.Contains(via, r.loader.via) })
}

// Header returns the end-to-end headers to forward. The caller must not change them.
func (r *Request) Header() http.Header {
	if r.header != nil {
		return r.header
	}
	client := r.client
	h := make(http.Header, len(client.Header)+4)
	for name, values := range client.Header {
		if !r.withholds(name) {
			h[name] = slices.Clip(values)
		}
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
	r.header = h
	return h
}

// withholds reports whether a header of the client is kept from the origin.
func (r *Request) withholds(name string) bool {
	if r.hopByHop.has(name) || !r.trusted && isForwarding(name) {
		return true
	}
	return r.options.Credentials == StripCredentials && (r.client.Method == http.MethodGet || r.client.Method == http.MethodHead) && r.isCredential(name)
}

// forwarded is Header()[name] without the allocations, for a header that Header never sets itself.
func (r *Request) forwarded(name string) []string {
	if r.header != nil {
		return r.header[name]
	}
	values := r.client.Header[name]
	if values == nil || r.withholds(name) {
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
