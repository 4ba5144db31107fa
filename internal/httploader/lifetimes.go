package httploader

import (
	"net/http"
	"time"
)

// Lifetimes replace those that the origin states.
type Lifetimes struct {
	// Override applies to the statuses that are cacheable by default, if it is positive.
	Override time.Duration
	// Status takes precedence. Its keys are statuses, or first digits for their classes. A duration
	// that is not positive means that such responses are not cached.
	Status map[int]time.Duration
}

func (l *Lifetimes) isSet() bool { return l.Override > 0 || len(l.Status) > 0 }

// of returns the lifetime for a status, and false if that is left to the origin.
func (l *Lifetimes) of(status int) (time.Duration, bool) {
	if ttl, ok := l.Status[status]; ok {
		return ttl, true
	}
	if ttl, ok := l.Status[status/100]; ok && (ttl <= 0 || !blamesRequest(status)) {
		return ttl, true
	}
	return l.Override, l.Override > 0 && cacheableByDefault(status)
}

// blamesRequest lists the statuses that a client can provoke with headers that select no variant.
// A class leaves them out, or one malformed request would make a URL fail for everybody.
func blamesRequest(status int) bool {
	switch status {
	case 400, 406, 407, 408, 411, 412, 413, 415, 416, 417, 421, 425, 426:
		return true
	}
	return false
}

// IsStorable reports whether a response with that status can be cached at all.
func IsStorable(status int) bool {
	return status >= 200 && status <= 599 && status != http.StatusPartialContent && status != http.StatusNotModified && !concernsOneClient(status)
}

// imposedOn returns the lifetime that the route gives a response. It gives none to a response that
// Cache-Control reserves for one client, even if a targeted header takes precedence over that.
func (l *Lifetimes) imposedOn(resp *Response) (time.Duration, bool) {
	ttl, ok := l.of(resp.StatusCode)
	if !ok || ttl <= 0 {
		return 0, ok
	}
	general := parseDirectives(resp.Header["Cache-Control"], false)
	return ttl, !general.private && !general.noStore
}

// overridden returns what is left of d under an imposed lifetime. The origin made the response
// public only for the time that it stated, which is often none.
func (d directives) overridden() directives {
	d.noCache, d.public, d.maxAge, d.sMaxAge = false, false, absent, absent
	return d
}
