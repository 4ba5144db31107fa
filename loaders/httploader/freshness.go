package httploader

// This file decides whether a response may be shared, and for how long (RFC 9111, sections 3 and 4.2).

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

type freshness struct {
	lifetime time.Duration
	age      time.Duration // when the response arrived
	stated   bool          // the lifetime comes from the origin
	known    bool          // it is stated, configured or derived from Last-Modified
}

func (l *Loader) freshnessOf(resp *Response, d directives) freshness {
	h := resp.Header
	date, ok := httpfield.Date(h.Get("Date"))
	if !ok {
		date = resp.received
	}
	f := freshness{age: initialAge(resp, date), stated: true, known: true}
	switch expires := h["Expires"]; {
	case !statesLifetime(h, d):
		f.stated = false
		if d.public || cacheableByDefault(resp.StatusCode) {
			f.lifetime = l.assumedLifetime(resp.StatusCode, h, date)
		}
		f.known = f.lifetime > 0
	case d.noCache:
	case d.sMaxAge != absent:
		f.lifetime = d.sMaxAge
	case d.maxAge != absent:
		f.lifetime = d.maxAge
	default:
		if at, ok := httpfield.Date(expires[0]); ok && len(expires) == 1 { // otherwise it has expired
			f.lifetime = clampSeconds(at.Sub(date))
		}
	}
	return resp.redirects.limit(f)
}

// assumedLifetime is the configured default, or else a tenth of the time since the last modification.
func (l *Loader) assumedLifetime(status int, h http.Header, date time.Time) time.Duration {
	switch {
	case l.handler != nil && httpvalue.IsFailure(status):
		return 0
	case l.handler != nil:
		return namespaceLifetime
	case l.config.DefaultTTL > 0:
		return l.config.DefaultTTL
	}
	modified, ok := httpfield.Date(h.Get("Last-Modified"))
	if !ok {
		return 0
	}
	return clampSeconds(min(date.Sub(modified)/10, l.config.HeuristicTTL))
}

// initialAge returns the corrected initial age. Only the first Age counts, and a malformed one is ignored.
func initialAge(resp *Response, date time.Time) time.Duration {
	age := clampSeconds(resp.received.Sub(date) - time.Second) // Date was rounded down by up to a second
	first, _, _ := strings.Cut(resp.Header.Get("Age"), ",")
	first, _, _ = strings.Cut(first, ";") // a parameter leaves no doubt about the number
	stated, ok := httpfield.Seconds(strings.TrimSpace(first))
	if !ok {
		return age
	}
	return max(age, stated+resp.received.Sub(resp.sent))
}

func clampSeconds(d time.Duration) time.Duration {
	return min(max(d, 0), httpfield.MaxSeconds*time.Second)
}

// concernsOneClient lists the statuses that a cache must not store (RFC 6585).
func concernsOneClient(status int) bool {
	return status == 428 || status == 429 || status == 431 || status == 511
}

// cacheableByDefault lists the statuses of RFC 9110, section 15.1, except 206.
func cacheableByDefault(status int) bool {
	switch status {
	case 200, 203, 204, 300, 301, 308, 404, 405, 410, 414, 501:
		return true
	}
	return false
}

// personal returns why a response must reach only the reader who has caused it, or Cacheable.
func personal(h http.Header, d directives) Reason {
	switch {
	case d.noStore:
		return ReasonNoStore
	case d.private:
		return ReasonPrivate
	case h["Set-Cookie"] != nil, h["Set-Cookie2"] != nil:
		return ReasonSetCookie
	case httpguts.HeaderValuesContainsToken(h["Vary"], "*"):
		return ReasonVary
	}
	return Cacheable
}

// withoutPublicCookies removes the cookies from a response of a script or a module that is marked for shared
// caches. They are usually a load balancer's, and no reader would get them. It does not change h.
func withoutPublicCookies(h http.Header) http.Header {
	if h["Set-Cookie"] == nil && h["Set-Cookie2"] == nil {
		return h
	}
	general, applied := parseDirectives(h["Cache-Control"], false), responseDirectives(h)
	isPublic := !general.private && (general.isPublic() || applied.isPublic())
	isForOneUse := applied.noCache || applied.sMaxAge == 0 || applied.sMaxAge == absent && applied.maxAge == 0
	if !isPublic || isForOneUse {
		return h
	}
	h = maps.Clone(h)
	delete(h, "Set-Cookie")
	delete(h, "Set-Cookie2")
	return h
}

// balancerCookies are those by which load balancers and CDNs route or rate a client. No application reads them.
var balancerCookies = Names{
	"AWSALB*", "AWSELB*", "GCLB", "GCILB", "ARRAffinity*", "ApplicationGatewayAffinity*", "ASLBSA*", "BIGipServer*", "NSC_*", "DO-LB*",
	"INGRESSCOOKIE", "SERVERID", "SRVNAME", "ROUTEID", "heroku-session-affinity", "__cf_bm", "__cflb", "_cfuvid",
}

// withoutBalancerCookies is withoutPublicCookies for the response of a server. Its clients get its cookies, and may
// need one of the application's, such as a form's token. Those therefore still keep it from being stored.
func withoutBalancerCookies(h http.Header) http.Header {
	isOfApplication := func(cookie string) bool { return !balancerCookies.Match(cookieName(cookie)) }
	if h["Set-Cookie2"] != nil || slices.ContainsFunc(h["Set-Cookie"], isOfApplication) {
		return h
	}
	return withoutPublicCookies(h)
}

// isPersonal is for the response of a script or a module. The readers who wait for one call have the same
// request, so they share a failure even with no-store.
func isPersonal(status int, h http.Header) bool {
	d := responseDirectives(h)
	d.noStore = d.noStore && !httpvalue.IsFailure(status)
	return personal(h, d) != Cacheable
}

// dropTTLOfFailure keeps the TTL that code gives to whatever its origin answers from caching an outage.
func dropTTLOfFailure(status int, options *loader.Result) {
	if httpvalue.IsFailure(status) {
		options.TTL = 0
	}
}

// JudgeLoaded applies the rule on who may get a response to one that a load function has returned, and
// returns the flags for its value. The lifetime stays that of options, whose TTL overrides the rule.
func JudgeLoaded(status int, h http.Header, options *loader.Result) (flags uint16) {
	dropTTLOfFailure(status, options)
	switch {
	case options.TTL != 0:
	case isPersonal(status, withoutPublicCookies(h)):
		options.NoStore = true
		return httpvalue.FlagPersonal
	case httpvalue.IsFailure(status):
		options.NoStore = true
	}
	return 0
}

// unshareable returns why a response to an anonymous request must not be stored, or Cacheable.
func unshareable(resp *Response, d directives, f freshness) Reason {
	h, status := resp.Header, resp.StatusCode
	contentType := strings.ToLower(h.Get("Content-Type"))
	if reason := personal(withoutBalancerCookies(h), d); reason != Cacheable {
		return reason
	}
	switch {
	case strings.HasPrefix(contentType, "text/event-stream"), strings.HasPrefix(contentType, "multipart/x-mixed-replace"):
		return ReasonEventStream
	case !f.known && httpvalue.IsFailure(status):
		return ReasonStatus
	case !f.known:
		return ReasonNoLifetime
	case isHopByHop(h, selectorHeader): // it would not be stored
		return ReasonInvalidHeaders
	case !IsStorable(status), d.mustUnderstand && http.StatusText(status) == "":
		return ReasonStatus
	}
	count := 0
	for name := range httpfield.Members(h["Vary"]) {
		count++
		if count > maxVaryNames || !httpguts.ValidHeaderFieldName(name) {
			return ReasonVary
		}
	}
	return Cacheable
}

// staleWindows are how long a response may be served after it has expired (RFC 5861).
type staleWindows struct{ whileRevalidate, ifError time.Duration }

// staleWindows returns the windows of a response that was already stale for overdue when it arrived.
func (l *Loader) staleWindows(d directives, overdue time.Duration) staleWindows {
	if d.mustRevalidate || d.noCache {
		return staleWindows{}
	}
	allowsDefaults := d.allowsDefaultStale() || l.handler != nil // a handler is part of the cache that s-maxage addresses
	window := func(stated, configured time.Duration) time.Duration {
		if stated == absent && allowsDefaults && overdue < 0 { // the defaults never make a response cacheable
			stated = configured
		}
		return max(stated-max(overdue, 0), 0)
	}
	return staleWindows{window(d.staleWhileRevalidate, l.config.StaleWhileRevalidate), window(d.staleIfError, l.config.StaleIfError)}
}
