package httpcache

// This file adds what only the HTTP cache knows to the causes of reads, and collects the evidence for advice on them.

import (
	"math/bits"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
)

// revise corrects the cause of a load that the cache has made for the request.
func (x *exchange) revise(c cause.Cause) cause.Cause {
	switch {
	case c.Code() == cause.Missing && x.impliedVariants != "":
		return cause.ImpliedVariant.With(x.impliedVariants)
	case c.Code() == cause.Missing && x.manyVariants != "":
		return cause.Variant.With(x.manyVariants)
	case c == cause.TTLOfResponse && x.overridesTTL:
		return cause.TTLOfRoute
	}
	return c
}

// causeOfPass returns why the origin has answered the request. ofLoad is what the cache has found.
func (x *exchange) causeOfPass(reason httploader.Reason, ofLoad cause.Cause) cause.Cause {
	switch r := x.relayed; {
	case r != nil && r.broken != nil:
		return cause.LoaderError
	case r != nil && r.status >= http.StatusBadRequest:
		return cause.ErrorResponse.With(strconv.Itoa(r.status))
	case reason == httploader.Cacheable:
		return x.revise(ofLoad)
	case reason == httploader.ReasonTooManyVariants && x.manyVariants != "":
		return cause.Variant.With(x.manyVariants)
	case !x.request.IsAnonymous() && (reason == httploader.ReasonPrivate || r != nil && r.isPersonal):
		return cause.Personal
	case reason == httploader.ReasonCredentials:
		return cause.Credentials
	}
	if r := x.relayed; r != nil && r.status > http.StatusMultipleChoices && r.status != http.StatusNotModified {
		return cause.ErrorResponse.With(strconv.Itoa(r.status)) // such as a redirect to a sign-in, which needs no lifetime
	}
	return cause.NotCached.With(reason.String())
}

// examine notes what the head of a response says about sharing it, before anything is added to it.
func (r *relayed) examine(h http.Header, cookies []string) {
	r.cookies = cookies
	has := func(directive string) bool { return httpfield.HasDirective(directive, h["Cache-Control"]...) }
	r.isPersonal = has("private") || has("no-store") || has("no-cache") || h["Set-Cookie"] != nil
	mediaType := strings.ToLower(h.Get("Content-Type"))
	switch isOfType := func(part string) bool { return strings.Contains(mediaType, part) }; {
	case r.status == http.StatusNotModified, r.status == http.StatusNotFound, r.failed():
	case r.isPersonal, r.status != http.StatusOK, !has("max-age") && !has("s-maxage") && h["Expires"] == nil:
		r.content = keystats.Guarded
	case slices.ContainsFunc([]string{"javascript", "text/css", "font"}, isOfType):
		r.content = keystats.Asset
	case !isOfType("image/"): // an image may be either
		r.content = keystats.Guarded
	}
	if !r.isPersonal && r.status == http.StatusOK && keystats.AreAnalytics(cookies) {
		r.digest = keystats.NewDigest(r.status, h)
	}
}

// sampleCredentials reports a response that has ended, and that credentials have kept from the cache.
func (x *exchange) sampleCredentials(r *relayed) {
	pass := keystats.Pass{Key: x.request.Key(), Path: x.r.URL.EscapedPath(), Content: r.content}
	if !r.isPersonal {
		pass.Cookies = r.cookies
	}
	if r.digest != nil && r.isWhole && x.r.Method == http.MethodGet {
		pass.Key += " " + x.r.Header.Get("Accept-Encoding")
		pass.Client = strings.Join(x.r.Header["Cookie"], ";")
		pass.Digest = r.digest.Sum64()
	}
	x.passes.KeyStats.Passed(pass)
}

const (
	// manyValues is about how many different values of a header make it the cause of its variants' misses.
	manyValues = 10
	// valueMemory is how long they are counted.
	valueMemory = 10 * time.Minute
	// maxCountedHeaders leaves room for the three headers of negotiation in about forty media types.
	maxCountedHeaders = 128
)

// headerValues estimates how many values the headers have that select variants. It keeps only hashes, and is safe for
// concurrent use.
type headerValues struct {
	mu     sync.Mutex
	byName map[uint64]uint64 // guarded by mu; by the hash of a group and a name; each value sets one bit
	since  time.Time         // guarded by mu
}

// add notes the values of a request, and returns the first of the headers that have had the most within a group of requests.
func (v *headerValues) add(group string, names []string, h http.Header) (name string, values int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if time.Since(v.since) > valueMemory {
		v.byName, v.since = map[uint64]uint64{}, time.Now()
	}
	for _, n := range names {
		id := xxhash.Sum64String(group) + xxhash.Sum64String(n)
		if len(n) > maxNameBytes || v.byName[id] == 0 && len(v.byName) == maxCountedHeaders {
			continue
		}
		v.byName[id] |= 1 << (xxhash.Sum64String(h.Get(n)) % 64)
		if count := bits.OnesCount64(v.byName[id]); count > values {
			name, values = n, count
		}
	}
	return name, values
}

// noteImplied follows the load of a response. If that is a further copy of its URL, it finds the header that causes
// such copies. It counts values per media type, because even one browser sends another Accept for each.
func (x *exchange) noteImplied(m *match, loaded httploader.Entry) {
	names := x.request.ImpliedHeaders(loaded)
	if len(names) == 0 {
		return
	}
	name, values := x.impliedValues.add(loaded.Get("Content-Type"), names, x.r.Header)
	isStatedCause := x.manyVariants != "" && !slices.Contains(names, x.manyVariants)
	if m.isVariant && values > 1 && !isStatedCause {
		x.impliedVariants = name
	}
}

// noteVariant is called for a request whose variant is not in memory, and reports whether to cache that. It is
// not cached for a new value of an unlisted header that has had many, because that is likely a request's ID.
func (x *exchange) noteVariant(index httploader.Entry) bool {
	var unlisted []string
	if index.HasGuessedLifetime() {
		unlisted = x.request.UnlistedHeaders()
	}
	if name, values := x.values.add("", append(x.request.SelectingHeaders(index), unlisted...), x.r.Header); values >= manyValues {
		x.manyVariants = name
	}
	if !slices.Contains(unlisted, x.manyVariants) {
		return true
	}
	return x.recentUse().noteRequest(x.manyVariants + ":" + x.r.Header.Get(x.manyVariants))
}
