package httploader

import (
	"context"
	"io"
	"iter"
	"maps"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/policy"
)

// The bits of httpvalue.Meta.Flags, besides those of that package. They are stored, so their meaning must not change.
const (
	flagMustRevalidate uint16 = 1 << 3  // it must never be served stale
	flagValidator      uint16 = 1 << 4  // it has an ETag or Last-Modified
	flagStaleWindows   uint16 = 1 << 5  // it states stale-while-revalidate or stale-if-error
	flagNoDefaultStale uint16 = 1 << 6  // it may be served stale only as it states; but see staleWindows
	flagIdentified     uint16 = 1 << 8  // its selector covers all of identity.go, which that of release 0.3.0 does not
	flagImmutable      uint16 = 1 << 10 // requests with credentials may use it
	flagOneVariant     uint16 = 1 << 11 // it is a marker only for the requests that have the digest in its selector
	flagBare           uint16 = 1 << 12 // it wraps a handler's value or "not found"; see Unwrapped

	// flagsOfAudience are those that let more requests use an entry.
	flagsOfAudience = httpvalue.FlagPublic | httpvalue.FlagAnonymous | flagImmutable
)

// Entry is a cached response, the descriptor of one, or a marker.
type Entry struct{ httpvalue.Response }

// EntryOf parses a cached value. It reports false for one that is not a response, such as a value
// that a client has put. The Entry then stands for a response that suits all anonymous requests.
func EntryOf(value, contentType string) (Entry, bool) {
	if contentType != httpvalue.ContentType {
		return Entry{}, false
	}
	r, err := httpvalue.Parse(value)
	if err != nil { // written by a later release
		r.Kind = httpvalue.Pass
	}
	return Entry{r}, true
}

// MustRevalidate reports whether the origin forbids serving the response once it is stale.
func (e Entry) MustRevalidate() bool { return e.Flags&flagMustRevalidate != 0 }

// OnlyIfError reports whether the response may be shared only after the origin has failed.
func (e Entry) OnlyIfError() bool { return e.Flags&httpvalue.FlagOnlyIfError != 0 }

func flagsOf(resp *Response, d directives) (flags uint16) {
	h := resp.Header
	set := func(flag uint16, on bool) {
		if on {
			flags |= flag
		}
	}
	set(httpvalue.FlagPublic, d.isPublic())
	set(flagImmutable, d.immutable && resp.StatusCode == http.StatusOK) // a refusal of visitors may have the same headers
	set(flagMustRevalidate, d.mustRevalidate || d.noCache)
	set(flagValidator, h["Etag"] != nil || h["Last-Modified"] != nil)
	set(flagStaleWindows, d.staleWhileRevalidate != absent || d.staleIfError != absent)
	set(flagNoDefaultStale, !d.allowsDefaultStale())
	return flags | flagIdentified
}

// GracePeriods implements cache.HTTPRules.
func (l *Loader) GracePeriods(value, contentType string) policy.GracePeriods {
	e, _ := EntryOf(value, contentType)
	w := l.staleWindowsOf(e)
	periods := policy.GracePeriods{StaleWhileRevalidate: w.whileRevalidate, StaleIfError: w.ifError}
	if e.Flags&flagValidator != 0 {
		periods.Keep = l.config.Keep
	}
	return periods
}

// staleWindowsOf returns the windows of an entry, counted from its expiry in the cache.
func (l *Loader) staleWindowsOf(e Entry) staleWindows {
	switch {
	case !e.Kind.IsResponse() || e.Flags&httpvalue.FlagValidate != 0:
		return staleWindows{}
	case e.Flags&flagStaleWindows != 0:
		return l.staleWindows(responseDirectives(e.Header()), e.InitialAge-e.Lifetime)
	case e.Flags&flagNoDefaultStale != 0 && (l.handler == nil || e.Flags&(flagMustRevalidate|flagBare) != 0):
		return staleWindows{}
	case e.Flags == 0 && l.handler != nil: // it has no lifetime of its own
		return staleWindows{l.config.StaleWhileRevalidate, l.config.StaleIfError}
	}
	return l.staleWindows(noDirectives, e.InitialAge-e.Lifetime)
}

// addValidators makes a request conditional on e, and reports whether e has a validator.
func addValidators(h http.Header, e Entry) bool {
	if etag := e.Get("Etag"); etag != "" {
		h["If-None-Match"] = []string{etag}
	} else if modified := e.Get("Last-Modified"); modified != "" {
		h["If-Modified-Since"] = []string{modified}
	}
	return e.Flags&flagValidator != 0
}

// withoutValidators returns a copy of a request that cannot get a 304.
func withoutValidators(ctx context.Context, req *http.Request) *http.Request {
	req = req.Clone(ctx)
	delete(req.Header, "If-None-Match")
	delete(req.Header, "If-Modified-Since")
	return req
}

// Updates yields the headers of a 304 response that replace the stored ones (RFC 9111, section
// 3.2). Those that describe the stored bytes or the connection do not.
func (r *Response) Updates() iter.Seq2[string, []string] {
	return func(yield func(string, []string) bool) {
		hopByHop := hopByHopOf(r.Header)
		for name, values := range r.Header {
			describesBody := name == "Etag" || name == "Content-Length" || name == "Content-Encoding" || name == "Content-Range" || httpvalue.IsDigest(name)
			if !describesBody && !hopByHop.has(name) && !yield(name, values) {
				return
			}
		}
	}
}

// restore turns a 304 into the complete response that it confirms.
func (r *Response) restore(e Entry) {
	header := http.Header(e.Header())
	delete(header, "Date")
	delete(header, selectorHeader)
	delete(header, nonceHeader)
	delete(header, targetHeader)
	if e.Kind == httpvalue.OnDisk {
		delete(header, reasonHeader)
		delete(header, httpvalue.BodyField)
	}
	stored := header["Vary"]
	maps.Insert(header, r.Updates())
	for name := range httpfield.Members(stored) { // the body still depends on these
		if !httpguts.HeaderValuesContainsToken(header["Vary"], name) {
			header["Vary"] = append(slices.Clip(header["Vary"]), name)
		}
	}
	r.StatusCode, r.Header, r.ContentLength = e.Status, header, int64(len(e.Body))
	r.Body = readCloser{strings.NewReader(e.Body), r.Body}
	if e.Kind == httpvalue.OnDisk { // the body stays there, so no client may get r; see load.deliver
		r.ContentLength = e.DiskBody().Length
		if modified := e.Get("Last-Modified"); modified != "" && !hasStrongETag(e.Get("Etag")) {
			header["Last-Modified"] = []string{modified} // it identifies the stored parts, and an older file gets a 304 too (I51)
		}
	}
	r.confirmed = &e
}

type readCloser struct {
	io.Reader
	io.Closer
}
