package httploader

// This file has the request of a fetch handler. It is made only of what selects the entry: the scheme, the
// host, the key, and the route's loader-headers.

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/cocache/cocache/internal/net/urlnorm"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

const handlerKeySyntax = "the key of a fetch handler must be a UTF-8 path such as /products/1?lang=en, " +
	"without a scheme, a host, dot segments, backslashes, # and control characters"

// site is what a handler sees.
type site struct {
	scheme, host string // the scheme includes "://"
	isNamed      bool   // see caller.Request.HostIsNamed
	isVisit      bool   // a route has made it, so names are known
	isTrial      bool   // LoadKey has made it, usually for the script's author
	key          string // as the client has spelled it
	names        []string
	headers      map[string]string
}

// Visit is a client's request for a fetch handler.
type Visit struct {
	Client *http.Request
	// Key is the route's key for it.
	Key string
	// Trusted reports that the client is a proxy whose forwarding headers can be believed.
	Trusted bool
	// RouteHost is the route's host as it is configured.
	RouteHost string
	// Route is needed if the client is trusted.
	Route HostRoute
	// Names and Headers are the route's loader-headers, as for caller.New.
	Names   []string
	Headers map[string]string
}

// HostRoute is the route that a visit has matched.
type HostRoute interface {
	// ServesHost reports whether the visit would have matched the same route with that Host.
	ServesHost(host string) bool
}

// The errors of DescribeVisit.
var (
	ErrInvalidKey  = errors.New(handlerKeySyntax)
	ErrInvalidHost = errors.New("the host must be a name or an address, with an optional port")
)

// DescribeVisit makes the zero r a visit to the handler of l. Returning a Request would slow down hits.
func (r *Request) DescribeVisit(l *Loader, v *Visit) error {
	s := site{scheme: "http://", host: cmp.Or(v.Client.Host, "localhost"), names: v.Names, headers: v.Headers, isVisit: true}
	if v.Client.TLS != nil {
		s.scheme = "https://"
	}
	if v.Trusted {
		// A proxy may pass on its client's header, which must not lead to the entries of another route.
		if host := firstMember(v.Client.Header, "X-Forwarded-Host"); host != "" && v.Route.ServesHost(host) {
			s.host = host
		}
	}
	if v.Trusted || l.config.SchemeIsUnknown && v.Client.TLS == nil {
		s.setForwardedScheme(v.Client.Header)
	}
	s.host = NormalHost(s.host)
	s.isNamed = s.host == v.RouteHost
	if s.host == "" || strings.ContainsFunc(s.host, isNotInHost) {
		return ErrInvalidHost
	}
	r.site = s
	if !r.setKey(l, v.Key) {
		return ErrInvalidKey
	}
	return nil
}

func (s *site) setForwardedScheme(h http.Header) {
	if scheme := strings.ToLower(firstMember(h, "X-Forwarded-Proto")); scheme == "http" || scheme == "https" {
		s.scheme = scheme + "://"
	}
}

func firstMember(h http.Header, name string) string {
	first, _, _ := strings.Cut(h.Get(name), ",")
	return strings.TrimSpace(first)
}

func isNotInHost(c rune) bool {
	return (c < 'a' || c > 'z') && (c < '0' || c > ':') && c != '.' && c != '-' && c != '_' && c != '[' && c != ']'
}

// keySite returns the site of a reader that has only a key.
func (l *Loader) keySite() site {
	return siteAt(cmp.Or(l.config.KeyOrigin, caller.StandInOrigin))
}

func siteAt(origin string) site {
	hostAt := strings.Index(origin, "://") + len("://")
	return site{scheme: origin[:hostAt], host: origin[hostAt:], isNamed: origin != caller.StandInOrigin}
}

// noHeaders keeps Request.Header from looking for a client. Nothing changes it.
var noHeaders = http.Header{}

func (l *Loader) requestTo(s site, key string) (r Request, ok bool) {
	r.site = s
	ok = r.setKey(l, key)
	return r, ok
}

// setKey completes a request that has only its site, and reports whether the key is valid. A key with a
// leading slash is a path and query, and any other is the text of a path. If keys are paths, that text has the path's entry.
func (r *Request) setKey(l *Loader, key string) bool {
	r.loader = l
	r.route = plainRoute
	r.header = noHeaders
	r.located = true
	r.asked = key
	r.site.key = key
	if !strings.HasPrefix(key, "/") {
		path := pathOfText(key)
		if isChangedByParsing(path) || !r.site.isVisit && !l.acceptsText(key) {
			return false
		}
		if !l.config.KeysArePaths {
			r.urlForms = urlForms{target: key, normal: key}
			return true
		}
		key = urlnorm.Target(path)
		r.asked = key
	}
	isPlain := urlnorm.IsPlain(key) && !strings.Contains(key, "#")
	if !isPlain {
		r.asked = strings.ReplaceAll(urlnorm.Sendable(key), " ", "%20")
	}
	r.urlForms = plainRoute.identify(r.asked)
	return isPlain || !isChangedByParsing(key)
}

// StandInURL returns the URL of a handler's request for a key, if no host is known.
func StandInURL(key string) (string, error) {
	r, ok := new(Loader).requestTo(site{}, key)
	if !ok {
		return "", &loader.Error{Kind: loader.BadKey, Message: handlerKeySyntax}
	}
	return caller.StandInOrigin + r.handlerTarget(), nil
}

// handlerTarget returns the path and query of the handler's request.
func (r *Request) handlerTarget() string {
	if strings.HasPrefix(r.target, "/") {
		return r.target
	}
	return pathOfText(r.target)
}

// isChangedByParsing reports whether a URL parser would turn a target into another path, which the route might not serve.
func isChangedByParsing(target string) bool {
	path := pathOf(target)
	if !utf8.ValidString(target) || strings.HasSuffix(target, " ") || strings.Contains(path, `\`) ||
		strings.ContainsFunc(target, func(c rune) bool { return c < ' ' || c == '#' }) {
		return true
	}
	for segment := range strings.SplitSeq(path, "/") {
		if segment == "" || segment[0] != '.' && segment[0] != '%' {
			continue
		}
		if segment = urlnorm.Unescape(segment); segment == "." || segment == ".." {
			return true
		}
	}
	return false
}

// IsNormalKey reports whether a handler's namespace would store a key as it is. See Config.KeysArePaths.
func IsNormalKey(key string, keysArePaths bool) bool {
	if !strings.HasPrefix(key, "/") {
		return !keysArePaths
	}
	return plainRoute.identify(key).normal == key
}

// WithSpelling returns the context in which to load or write an entry for r. See caller.WithSpelling.
func (r *Request) WithSpelling(ctx context.Context, entryKey string) context.Context {
	if r.site.key == "" || r.site.key == r.normal || r.credential != noCredential {
		return ctx
	}
	return caller.WithSpelling(ctx, entryKey, r.site.key)
}

// siteText takes the place of a digest in the selector of a handler's entry.
func (r *Request) siteText() string {
	if r.isRespelled() {
		return r.site.scheme + r.site.host + " " + digestOf([]byte(r.target)).String()
	}
	return r.site.scheme + r.site.host
}

// hasSiteText reports whether siteText returns stored. Hits call it, so it usually makes no string.
func (r *Request) hasSiteText(stored string) bool {
	if r.isRespelled() {
		return stored == r.siteText()
	}
	host, ok := strings.CutPrefix(stored, r.site.scheme)
	return ok && host == r.site.host
}

// Origin returns the scheme and host for which a handler has made e, or "".
func (e Entry) Origin() string {
	origin, _, _ := strings.Cut(e.selector().digest, " ")
	if e.Flags&httpvalue.FlagOfHandler == 0 || !strings.Contains(origin, "://") {
		return ""
	}
	return origin
}

// hasOtherScheme reports whether a handler has made e for another scheme. Many sites refuse or redirect only http,
// so the pass marker of such a response must not send each https visitor to the handler.
func (r *Request) hasOtherScheme(e Entry) bool {
	origin := e.Origin()
	return origin != "" && !strings.HasPrefix(origin, r.site.scheme)
}

// RequestLike returns the request for which a handler has made the entry of a key. It reports false if that
// had another spelling, or if e is not a response.
func (l *Loader) RequestLike(key string, e Entry) (Request, bool) {
	s := l.keySite()
	if origin := e.Origin(); origin != "" && origin != s.scheme+s.host {
		visited := siteAt(origin)
		visited.isNamed = s.isNamed && visited.host == s.host // otherwise a client has chosen it
		s = visited
	}
	r, ok := l.requestTo(s, key)
	return r, ok && r.JudgeForKey(e) == Usable
}

// siteFailure is the error of a handler for one site. It has the text of that error.
type siteFailure struct {
	error
	site string
}

func (f siteFailure) Unwrap() error { return f.error }

// HasFailedForOther reports whether err is that of a handler's call for another host or spelling than r has.
func (r *Request) HasFailedForOther(err error) bool {
	failure, ok := errors.AsType[siteFailure](err)
	return ok && failure.site != r.siteText()
}
