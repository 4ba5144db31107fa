package httploader

// This file decides whether a response may be shared, and for how long (RFC 9111, sections 3 and 4.2).

import (
	"net/http"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/internal/httpfield"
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
			f.lifetime = l.assumedLifetime(h, date)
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
	return f
}

// assumedLifetime is the configured default, or else a tenth of the time since the last modification.
func (l *Loader) assumedLifetime(h http.Header, date time.Time) time.Duration {
	if l.config.DefaultTTL > 0 {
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

// unshareable returns why a response to an anonymous request must not reach other clients, or Cacheable.
func unshareable(resp *Response, d directives, f freshness) Reason {
	h, status := resp.Header, resp.StatusCode
	contentType := strings.ToLower(h.Get("Content-Type"))
	switch {
	case d.noStore:
		return ReasonNoStore
	case d.private:
		return ReasonPrivate
	case h["Set-Cookie"] != nil, h["Set-Cookie2"] != nil:
		return ReasonSetCookie
	case strings.HasPrefix(contentType, "text/event-stream"), strings.HasPrefix(contentType, "multipart/x-mixed-replace"):
		return ReasonEventStream
	case !f.known && status >= http.StatusInternalServerError:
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
		if name == "*" || count > maxVaryNames || !httpguts.ValidHeaderFieldName(name) {
			return ReasonVary
		}
	}
	return Cacheable
}

// Caching is what a response's headers say about caching it.
type Caching struct {
	Allowed bool
	TTL     time.Duration // 0 if the response states no lifetime
	Tags    []string
}

// CachingOf applies the proxy's rules to a response that a loader has just made, as if the namespace's
// TTL were the default lifetime.
func CachingOf(status int, header http.Header) Caching {
	now := time.Now()
	resp := &Response{Response: &http.Response{StatusCode: status, Header: header}, sent: now, received: now}
	d := responseDirectives(header)
	f := (&Loader{config: Config{DefaultTTL: time.Hour}}).freshnessOf(resp, d)
	tags, err := tagsOf(header)
	s := Caching{Allowed: err == nil && unshareable(resp, d, f) == Cacheable, Tags: tags}
	if f.stated {
		s.TTL = (f.lifetime - f.age).Truncate(time.Millisecond)
		s.Allowed = s.Allowed && s.TTL > 0
	}
	return s
}

// staleWindows are how long a response may be served after it has expired (RFC 5861).
type staleWindows struct{ whileRevalidate, ifError time.Duration }

func (w staleWindows) any() bool { return w.whileRevalidate > 0 || w.ifError > 0 }

// staleWindows returns the windows of a response that was already stale for overdue when it arrived.
func (l *Loader) staleWindows(d directives, overdue time.Duration) staleWindows {
	if d.mustRevalidate || d.noCache {
		return staleWindows{}
	}
	window := func(stated, configured time.Duration) time.Duration {
		if stated == absent && d.allowsDefaultStale() && overdue < 0 { // the defaults never make a response cacheable
			stated = configured
		}
		return max(stated-max(overdue, 0), 0)
	}
	return staleWindows{window(d.staleWhileRevalidate, l.config.StaleWhileRevalidate), window(d.staleIfError, l.config.StaleIfError)}
}
