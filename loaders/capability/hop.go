package capability

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cocache/cocache/loaders/masking"
	"github.com/cocache/cocache/runtime/loader"
)

// hop is one request on the way through redirects.
type hop struct {
	url         string // without its fragment, and with secret placeholders if the guest wrote it
	host        string // of url
	path, query string // as they are sent
	origin      origin
	method      string
	header      http.Header
	body        []byte
	secretBody  bool // body contains a secret
	uses        []secretUse

	// See continueRedirect.
	redirected, leftOrigin bool

	own    ownHost
	public *URL // the URL that the guest has asked for, if url differs from it
}

// ownHeaders are headers that the guest may not change, because they speak about
// this connection or would contradict the address that was judged.
var ownHeaders = map[string]bool{
	"Connection": true, "Keep-Alive": true, "Te": true, "Trailer": true, "Transfer-Encoding": true, "Upgrade": true,
	"Host": true, "Content-Length": true, "Expect": true, "Http2-Settings": true,
}

// All requests share these values, so nothing may change a header's values in place.
var defaultAgent, defaultAccept, defaultCoding = []string{"cocache-loader"}, []string{"*/*"}, []string{"gzip"}

var token = regexp.MustCompile("^[!#$%&'*+.^_`|~0-9A-Za-z-]+$")

// firstHop checks a guest's request.
func (f *Fetcher) firstHop(r FetchRequest, own ownHost) (*hop, error) {
	h, err := f.allowed(r.URL, nil, own)
	if err != nil {
		return nil, err
	}
	h.body = r.Body
	if h.method, err = checkMethod(r.Method); err != nil {
		return nil, err
	}
	if h.header, err = h.checkHeader(r.Header); err != nil {
		return nil, err
	}
	if len(r.Via) > 0 {
		h.continueRedirect(r.Via)
	}
	return h, nil
}

// allowed returns a hop to a URL if its origin may be fetched. The URL is relative to base, unless that is nil.
func (f *Fetcher) allowed(text string, base *URL, own ownHost) (*hop, error) {
	if h := f.plainHop(text, own); h != nil {
		return h, nil
	}
	return f.parsedHop(text, base, own)
}

// plainHop spares most URLs the parser. It returns nil unless the URL begins with an allowed origin in its
// normal form, and the parser would change nothing in the rest.
func (f *Fetcher) plainHop(text string, own ownHost) *hop {
	_, rest, _ := strings.Cut(text, "://")
	host, _, _ := strings.Cut(rest, "/")
	target := rest[len(host):]
	o, isListed := f.listed[text[:len(text)-len(target)]]
	if !isListed || host == own.host || !IsPlainTarget(target) {
		return nil
	}
	path, query, _ := strings.Cut(target, "?")
	return &hop{url: text, host: host, origin: o, path: path, query: query, own: own}
}

func (f *Fetcher) parsedHop(text string, base *URL, own ownHost) (*hop, error) {
	asked, err := ParseURL(text, base)
	if limit := loader.AsLimit(err); limit != nil {
		return nil, limit
	}
	if err != nil {
		return nil, fmt.Errorf("fetch: %w: invalid URL: %w", ErrBadRequest, err)
	}
	if base == nil { // a redirect's URL is not the handler's work
		f.dropClientsSchemeAndPort(asked, own)
	}
	u, err := f.reroute(asked, own)
	if err != nil {
		return nil, err
	}
	o, err := originOf(u)
	switch {
	case err != nil:
		return nil, fmt.Errorf("fetch: %w: %w", ErrBadRequest, err)
	case strings.ContainsFunc(o.host, notHost) && !isAddress(o.host):
		return nil, fmt.Errorf("fetch: %w: invalid host name %.100q", ErrBadRequest, o.host)
	case u.Username() != "" || u.Password() != "":
		return nil, fmt.Errorf("fetch %s: %w: the URL contains credentials; use an Authorization header", o, ErrBadRequest)
	case !f.origins.match(o) && (f.pool == nil || f.pool.stub == nil):
		return nil, &deniedError{what: "fetch " + o.String(), setting: settingHTTP}
	}
	h := &hop{url: u.Href(true), host: u.Host(), origin: o, path: u.Pathname(), query: u.Query(), own: own}
	if u != asked {
		h.public = asked
	}
	return h, nil
}

func checkMethod(method string) (string, error) {
	if method == "" || method == http.MethodGet {
		return http.MethodGet, nil
	}
	upper := strings.ToUpper(method)
	if !token.MatchString(method) || upper == http.MethodConnect || upper == http.MethodTrace || upper == "TRACK" {
		return "", fmt.Errorf("fetch: %w: the method %.20q is not allowed", ErrBadRequest, method)
	}
	switch upper {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodOptions:
		return upper, nil
	}
	return method, nil
}

func (h *hop) checkHeader(in http.Header) (http.Header, error) {
	out := make(http.Header, len(in))
	for name, values := range in {
		key := http.CanonicalHeaderKey(name)
		if !token.MatchString(name) {
			return nil, fmt.Errorf("fetch: %w: invalid header name %.40q", ErrBadRequest, name)
		}
		if key == "Te" && strings.EqualFold(strings.TrimSpace(strings.Join(values, ",")), "trailers") {
			out[key] = []string{"trailers"}
			continue
		}
		if ownHeaders[key] || strings.HasPrefix(key, "Proxy-") {
			if err := h.checkOwnHeader(key, strings.TrimSpace(strings.Join(values, ", "))); err != nil {
				return nil, err
			}
			continue
		}
		for _, v := range values {
			if !isHeaderValue(v) {
				return nil, fmt.Errorf("fetch: %w: the value of header %s contains a control character", ErrBadRequest, key)
			}
			out[key] = append(out[key], v)
		}
	}
	if _, ok := out["User-Agent"]; !ok {
		out["User-Agent"] = defaultAgent
	}
	if _, ok := out["Accept"]; !ok {
		out["Accept"] = defaultAccept
	}
	// A range of a compressed body could not be decoded, and HEAD should report the decoded length.
	if out["Accept-Encoding"] == nil && out["Range"] == nil && h.method != http.MethodHead {
		out["Accept-Encoding"] = defaultCoding
	}
	return out, nil
}

// checkOwnHeader accepts a value that does not change the request. HTTP clients
// and request signers commonly set these headers.
func (h *hop) checkOwnHeader(name, value string) error {
	switch lower := strings.ToLower(value); {
	case name == "Host":
		if lower != h.host && lower != h.origin.address() && !h.isCopiedHost(lower) {
			return fmt.Errorf("fetch: %w: the Host header %.100q does not match the URL's host %s", ErrBadRequest, value, h.host)
		}
	case name == "Content-Length":
		if value != strconv.Itoa(len(h.body)) {
			return fmt.Errorf("fetch: %w: the Content-Length header %.20q does not match the body's %d bytes", ErrBadRequest, value, len(h.body))
		}
	case name == "Te":
		return fmt.Errorf("fetch: %w: the TE header may only be \"trailers\"", ErrBadRequest)
	case name != "Connection" || lower != "keep-alive" && lower != "close":
		return fmt.Errorf("fetch: %w: the %s header is set automatically; remove it", ErrBadRequest, name)
	}
	return nil
}

// request builds the request without parsing the URL again: net/url would re-encode
// the path from its decoded form, which turns %2F into a separator.
func (h *hop) request(header http.Header, proxied bool) *http.Request {
	u := &url.URL{Scheme: h.origin.scheme, Host: h.host, RawQuery: h.query}
	setPath(u, h.path, proxied)
	req := &http.Request{Method: h.method, URL: u, Header: header, ContentLength: int64(len(h.body))}
	if h.needsH2C() {
		req.Proto = protoH2C
	}
	if len(h.body) > 0 {
		req.Body = io.NopCloser(bytes.NewReader(h.body))
		req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(h.body)), nil }
	}
	return req
}

// setPath makes net/http send path byte for byte.
func setPath(u *url.URL, path string, proxied bool) {
	u.RawPath = path
	u.Path, _ = url.PathUnescape(path) // an invalid escape fails the next comparison
	if u.EscapedPath() != path {
		u.Opaque = path
		if proxied && u.Scheme == "http" || strings.HasPrefix(path, "//") {
			u.Opaque = "//" + u.Host + path // sent in absolute form
		}
	}
}

// isHeaderValue refuses what would end a header's line, and what a client would
// refuse later.
func isHeaderValue(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f })
}

func isRedirect(status int) bool {
	switch status {
	case http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		return true
	}
	return false
}

// nextHop is where an answer points, if that is allowed. What proves who asks
// does not travel to another origin.
func (f *Fetcher) nextHop(h *hop, status int, location string, inParams sentSecrets) (*hop, error) {
	base := h.public
	if base == nil {
		base, _ = ParseURL(h.url, nil) // nil if escaping has made it too long, so that a relative location fails
	}
	next, err := f.allowed(location, base, h.own)
	if err != nil {
		return nil, fmt.Errorf("follow redirect of %s: %w", h.origin, err)
	}
	next.method, next.header = http.MethodGet, h.header.Clone()
	if status == http.StatusSeeOther && h.method != http.MethodHead || status < http.StatusSeeOther && h.method == http.MethodPost {
		for _, name := range []string{"Content-Type", "Content-Encoding", "Content-Language", "Content-Location"} {
			delete(next.header, name)
		}
	} else {
		next.method, next.body, next.secretBody = h.method, h.body, h.secretBody
	}
	if next.origin != h.origin {
		if next.secretBody || inParams.occurIn(location) {
			return nil, fetchError(h.origin, errSecretRedirected(next.origin))
		}
		delete(next.header, "Authorization")
		delete(next.header, "Cookie")
		next.dropSecrets()
	}
	return next, nil
}

// continueRedirect applies the rules of nextHop to a redirect that the guest follows itself. via are the
// earlier URLs. The guest's client decides about its own credentials.
func (h *hop) continueRedirect(via []string) {
	h.redirected = true
	if masking.PlaceholderNames(h.header.Get("Referer")) != nil { // an origin may have chosen that URL
		delete(h.header, "Referer")
	}
	h.leftOrigin = slices.ContainsFunc(via, func(text string) bool {
		u, err := ParseURL(text, nil)
		if err != nil {
			return true
		}
		o, _ := originOf(u)
		return o != h.origin
	})
	if h.leftOrigin {
		h.dropSecrets()
	}
}

func errSecretRedirected(to origin) error {
	return fmt.Errorf("the redirect to %s would send a secret to another origin; request that origin directly", to)
}
