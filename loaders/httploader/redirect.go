package httploader

// This file makes the response at the end of followed redirects stand for the first URL. It may be shared
// only as widely, and kept only as long, as each of the redirects allows. Its headers say so, because the
// caches of clients store it under the first URL too.

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/internal/net/httpfield"
)

// targetHeader is a stored header that is never sent. It identifies the path to which followed redirects have led,
// because a validator says nothing about another file. The host and the query are left out, as signed URLs vary those.
const targetHeader = "Cocache-Target"

// redirects is what the followed redirects allow together.
type redirects struct {
	directives directives    // without maxAge and sMaxAge
	lifetime   time.Duration // from the response's arrival
	guessed    bool          // a lifetime was not stated, so Vary may be incomplete too
	tags       []string
	tagsErr    error
	target     string // for targetHeader
}

// inheritFromRedirects restricts resp, if the Transport has followed redirects for req.
func (r *Request) inheritFromRedirects(req *http.Request, resp *Response) {
	if resp.Request == nil || resp.Request.Response == nil {
		return
	}
	h, all := resp.Header, &redirects{lifetime: httpfield.MaxSeconds * time.Second}
	all.directives = directives{public: true, immutable: true, staleWhileRevalidate: all.lifetime, staleIfError: all.lifetime}
	for at := resp.Request; at != nil && at.Response != nil; at = at.Response.Request {
		hop := &Response{Response: at.Response, sent: resp.sent, received: resp.received}
		all.add(r.loader, hop)
		for _, name := range [...]string{"Vary", "Set-Cookie", "Set-Cookie2"} {
			if values := hop.Header[name]; values != nil {
				h[name] = slices.Concat(values, h[name])
			}
		}
	}
	// The origin may have given the redirect only for the credentials. A CDN's public says nothing about that.
	switch {
	case all.directives.public, r.audience == anonymous:
	case r.audience == unkeyed:
		all.directives.private = true
	default:
		for name := range req.Header {
			if r.isCredential(name) {
				h["Vary"] = append(slices.Clip(h["Vary"]), name)
			}
		}
		slices.Sort(h["Vary"])
	}
	own := r.loader.freshnessOf(resp, responseDirectives(h))
	all.guessed = all.guessed || !own.stated
	all.restrictHeaders(h, own, resp.received)
	last := resp.Request.URL
	digest := sha256.Sum256([]byte(cmp.Or(last.RawPath, last.Path)))
	all.target = hex.EncodeToString(digest[:16])
	resp.redirects = all
}

// add applies one redirect. One that states no lifetime gets the longest that the namespace assumes for any response.
func (all *redirects) add(l *Loader, hop *Response) {
	d, general := responseDirectives(hop.Header), parseDirectives(hop.Header["Cache-Control"], false)
	f := l.freshnessOf(hop, d)
	if !f.stated {
		all.guessed = true
		f = freshness{lifetime: cmp.Or(max(l.config.DefaultTTL, 0), l.config.HeuristicTTL)}
	}
	all.lifetime = min(all.lifetime, clampSeconds(f.lifetime-f.age))

	d.private = d.private || general.private
	d.public = d.isPublic()
	statesStaleWindow := d.staleWhileRevalidate != absent || d.staleIfError != absent
	d.mustRevalidate = d.mustRevalidate || !d.allowsDefaultStale() && !statesStaleWindow
	all.directives = all.directives.restrictedBy(d)

	tags, err := tagsOf(hop.Header)
	all.tags = append(all.tags, tags...)
	all.tagsErr = errors.Join(all.tagsErr, err)
}

// restrictedBy returns what both d and other allow, apart from the lifetime.
func (d directives) restrictedBy(other directives) directives {
	d.noStore = d.noStore || other.noStore
	d.noCache = d.noCache || other.noCache
	d.private = d.private || other.private
	d.mustRevalidate = d.mustRevalidate || other.mustRevalidate
	d.public = d.public && other.public && !d.private
	d.immutable = d.immutable && other.immutable
	d.staleWhileRevalidate = shorterWindow(d.staleWhileRevalidate, other.staleWhileRevalidate)
	d.staleIfError = shorterWindow(d.staleIfError, other.staleIfError)
	return d
}

// shorterWindow returns absent, which stands for the namespace's window, unless both are stated or one forbids it.
func shorterWindow(a, b time.Duration) time.Duration {
	if a == 0 || b == 0 {
		return 0
	}
	return min(a, b)
}

// restrictHeaders rewrites the headers that address caches. own is the freshness that they state so far.
func (all *redirects) restrictHeaders(h http.Header, own freshness, received time.Time) {
	longest := own.age + all.lifetime
	restrict := func(name string, d directives) {
		d = d.restrictedBy(all.directives)
		if d.sMaxAge != absent && (!all.directives.public || d.private) { // it implies public
			d.maxAge = lowerLifetime(d.maxAge, d.sMaxAge)
			d.sMaxAge = absent
			d.mustRevalidate = true
		}
		d.maxAge = min(d.maxAge, longest)
		d.sMaxAge = min(d.sMaxAge, longest)
		if text := d.text(h[name]); text != "" {
			h[name] = []string{text}
		} else {
			delete(h, name)
		}
	}
	if d, ok := parseTargeted(h["Cdn-Cache-Control"]); ok {
		restrict("Cdn-Cache-Control", d)
	}
	if lines := h["Surrogate-Control"]; lines != nil {
		restrict("Surrogate-Control", parseDirectives(lines, true))
	}
	general := parseDirectives(h["Cache-Control"], false)
	if own.known && !own.stated && h["Last-Modified"] != nil { // or a browser would make its own guess
		general.maxAge = own.lifetime
	}
	restrict("Cache-Control", general)
	if expires, ok := httpfield.Date(h.Get("Expires")); ok && expires.Sub(received) > all.lifetime {
		h.Set("Expires", received.Add(all.lifetime).UTC().Format(http.TimeFormat))
	}
}

// lowerLifetime returns the lower of two lifetimes, of which the first may be absent.
func lowerLifetime(a, b time.Duration) time.Duration {
	if a == absent {
		return b
	}
	return min(a, b)
}

// text returns d as a header's value. It keeps from the former lines what d cannot express.
func (d directives) text(former []string) string {
	var list []string
	flag := func(name string, isSet bool) {
		if isSet {
			list = append(list, name)
		}
	}
	seconds := func(name string, value time.Duration) {
		flag(name+"="+strconv.FormatInt(int64(value/time.Second), 10), value != absent)
	}
	flag("public", d.public)
	flag("private", d.private)
	flag("no-store", d.noStore || d.mustUnderstand)
	flag("must-understand", d.mustUnderstand && !d.noStore)
	flag("no-cache", d.noCache)
	seconds("max-age", d.maxAge)
	seconds("s-maxage", d.sMaxAge)
	seconds("stale-while-revalidate", d.staleWhileRevalidate)
	seconds("stale-if-error", d.staleIfError)
	flag("must-revalidate", d.mustRevalidate)
	flag("immutable", d.immutable)
	for name, argument := range httpfield.Directives(former) {
		flag(name, name == "no-transform")
		flag(name+"="+strconv.Quote(argument), name == "no-cache" && argument != "")
	}
	return strings.Join(list, ", ")
}

// limit applies the redirects to a response's freshness. Its headers may not show them: those that a 304
// lacks are from an earlier response. all may be nil.
func (all *redirects) limit(f freshness) freshness {
	if all != nil {
		f.lifetime = min(f.lifetime, f.age+all.lifetime)
		f.stated = f.stated && !all.guessed
	}
	return f
}

// hasTargetOf reports whether the response has come from the same path as e, so that their validators can be compared.
func (r *Response) hasTargetOf(e Entry) bool {
	if r.redirects == nil {
		return e.Get(targetHeader) == ""
	}
	return e.Get(targetHeader) == r.redirects.target
}

// tags returns those of the response and its redirects.
func (r *Response) tags() ([]string, error) {
	tags, err := tagsOf(r.Header)
	if all := r.redirects; all != nil {
		return append(tags, all.tags...), errors.Join(err, all.tagsErr)
	}
	return tags, err
}
