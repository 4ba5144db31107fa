package routes_test

// This file generates the origins and the requests of TestProxyIsTransparent.

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

type dice struct{ *rand.Rand }

func oneOf[T any](d dice, choices ...T) T { return choices[d.IntN(len(choices))] }

func (d dice) oneIn(n int) bool { return d.IntN(n) == 0 }

// resource is how the origin answers for one path. Whatever selects its response is in Vary or in the route's
// rules, or is a credential, unless it states no lifetime. One layer checks
// access and another sets Cache-Control, so public means nothing unless the route has share-public.
type resource struct {
	status    int
	header    http.Header
	storable  bool
	selectors []string // request headers that change the body
	personal  bool     // credentials change the body
	guarded   bool     // a request without a user's credentials gets 401
	priced    bool     // so does the cookie currency
	size      int
	coding    string // "negotiated", "always" or empty
	serves    bool   // it answers conditions and ranges
	chunked   bool
}

var negotiated = []string{"Accept", "Accept-Language", "Origin"}

func (d dice) resource(route rules) resource {
	r := resource{status: oneOf(d, 200, 200, 200, 200, 404, 301, 302), header: http.Header{}, personal: true, guarded: d.oneIn(4),
		priced: route.cookies, storable: true,
		size: oneOf(d, 0, 40, 3000, 90_000), coding: oneOf(d, "", "", "negotiated", "always"), serves: d.oneIn(2), chunked: d.oneIn(3)}
	r.header["X-List"] = []string{"a", "b, c"}
	r.header.Set("Content-Type", oneOf(d, "text/plain", "application/json"))
	for _, name := range append([]string{"X-Version", "User-Agent"}, negotiated...) {
		if d.oneIn(4) {
			r.selectors = append(r.selectors, name)
			r.header.Add("Vary", name)
		}
	}
	if route.vary {
		r.selectors = append(r.selectors, "X-Unlisted")
	}
	const renewed = "max-age=0, stale-while-revalidate=600"
	switch lifetime := oneOf(d, "max-age=600", "public, max-age=600", "s-maxage=600", "max-age=600, immutable", renewed, renewed,
		"no-cache", "none", "unstorable", "unstorable", "unstorable"); lifetime {
	case "none":
		r.selectors = append(append(r.selectors, negotiated...), "X-Unlisted")
	case "unstorable":
		r.storable = false
		r.selectors = append(r.selectors, "X-Unlisted")
		name, value, _ := strings.Cut(oneOf(d, "Cache-Control: no-store", "Cache-Control: private, max-age=600", "Set-Cookie: id=1", "Vary: *"), ": ")
		r.header.Add(name, value)
		r.status = oneOf(d, r.status, r.status, 403, 503)
	default:
		r.header.Set("Cache-Control", lifetime)
		r.serves = r.serves || lifetime == renewed
		isPublic := route.sharePublic && (strings.Contains(lifetime, "public") || strings.Contains(lifetime, "s-maxage"))
		r.personal = !isPublic && !strings.Contains(lifetime, "immutable")
		r.guarded = r.guarded && !isPublic
	}
	return r
}

// rules are those of the route.
type rules struct {
	override, status, vary, cookies, sharePublic, tags bool
	query                                              string
}

func (d dice) rules() rules {
	if d.oneIn(3) {
		return rules{tags: d.oneIn(2)}
	}
	return rules{d.oneIn(3), d.oneIn(3), d.oneIn(2), d.oneIn(2), d.oneIn(4), !d.oneIn(4),
		oneOf(d, "", "sort: true", "ignore: 'utm_*', sort: true", "only: [a, b]")}
}

func (r rules) String() string {
	text := "query: { " + r.query + " }"
	for rule, on := range map[string]bool{
		"ttl: { override: 10m }":                                   r.override && !r.status,
		"ttl: { status: { 2xx: 10m, 404: off } }":                  r.status && !r.override,
		"ttl: { override: 10m, status: { 301: 1m } }":              r.override && r.status,
		"share-public: true":                                       r.sharePublic,
		"tags: '{id}', invalidates: '{id}'":                        r.tags,
		"vary: X-Unlisted":                                         r.vary,
		"cookies: { ignore: '_ga*', bypass: user, key: currency }": r.cookies,
	} {
		if on {
			text += ", " + rule
		}
	}
	return text
}

// target returns a URL of the resource with that number, in one of its spellings. Only tags let a write reach other queries.
func (d dice) target(resource int, route rules) string {
	path := fmt.Sprint(oneOf(d, "/%C3%A9~", "/%C3%A9~", "/%C3%A9~", "/%c3%a9~", "/%C3%A9%7E", "/./%C3%A9~"), resource)
	if !route.tags {
		return path
	}
	return path + oneOf(d, "", "", "", "?a=1&b=%2F", "?b=%2F&utm_id=1&a=1", "?a=2&a=1", "?utm_id=2")
}

// resourceOf returns the number at the end of a target's path.
func resourceOf(target string) string {
	path, _, _ := strings.Cut(target, "?")
	return path[strings.LastIndexAny(path, "~E")+1:]
}

// filling returns what the origin is asked for in a request that may fill.
func (r rules) filling(request generatedRequest) generatedRequest {
	path, query, _ := strings.Cut(request.target, "?")
	pairs := strings.FieldsFunc(query, func(c rune) bool { return c == '&' })
	if strings.Contains(r.query, "ignore") || strings.Contains(r.query, "only") {
		pairs = slices.DeleteFunc(pairs, func(pair string) bool { return strings.HasPrefix(pair, "utm_") })
	}
	if strings.Contains(r.query, "sort") {
		slices.SortStableFunc(pairs, func(a, b string) int { return int(a[0]) - int(b[0]) })
	}
	request.target, request.headers = strings.TrimSuffix(path+"?"+strings.Join(pairs, "&"), "?"), slices.Clone(request.headers)
	for i, line := range request.headers {
		if r.cookies && !strings.Contains(line, "user=") {
			request.headers[i] = strings.NewReplacer("_ga=1; ", "", "Cookie: _ga_x=2", "").Replace(line)
		}
	}
	return request
}

// received is a request as the origin saw it.
type received struct {
	line, body string
	header     http.Header
}

// generatedOrigin serves resources. A write changes the responses for its path.
type generatedOrigin struct {
	resources map[string]resource // by number

	mu       sync.Mutex
	written  map[string]string     // by resource
	received map[string][]received // by the request's X-Probe
}

func (o *generatedOrigin) take(probe string) []received {
	o.mu.Lock()
	defer o.mu.Unlock()
	requests := o.received[probe]
	delete(o.received, probe)
	return requests
}

func (o *generatedOrigin) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	upload, _ := io.ReadAll(r.Body)
	o.mu.Lock()
	probe := r.Header.Get("X-Probe")
	o.received[probe] = append(o.received[probe], received{r.Method + " " + r.RequestURI, string(upload), r.Header.Clone()})
	if isWrite(r.Method) {
		o.written[resourceOf(r.RequestURI)] = string(upload)
	}
	content := strings.ToUpper(r.RequestURI) + " " + o.written[resourceOf(r.RequestURI)]
	o.mu.Unlock()
	if r.Header[breaking] != nil {
		time.Sleep(time.Millisecond) // so that others wait for it
		panic(http.ErrAbortHandler)
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		_, _ = io.WriteString(w, r.Method+" "+content) //nolint:gosec // no browser reads it
		return
	}
	o.resources[resourceOf(r.RequestURI)].serve(w, r, content)
}

// breaking is a header with which a request fails.
const breaking = "X-Break"

func isWrite(method string) bool { return method == "POST" || method == "PUT" || method == "DELETE" }

func (res resource) serve(w http.ResponseWriter, r *http.Request, content string) {
	if _, err := r.Cookie("user"); res.guarded && err != nil && r.Header["Authorization"] == nil && r.Header["X-Api-Key"] == nil {
		res.status = http.StatusUnauthorized
	}
	names := res.selectors
	if res.personal {
		names = slices.Concat(names, []string{"Authorization", "Cookie", "X-Api-Key"})
	}
	for _, name := range names {
		values := slices.DeleteFunc(slices.Clone(r.Header[name]), func(value string) bool { return value == "*/*" }) // which means the same as none
		content += fmt.Sprintf(" %s=%q", name, values)
	}
	if currency, err := r.Cookie("currency"); err == nil && res.priced {
		content += " in " + currency.Value
	}
	body := bytes.Repeat([]byte(content+"\n"), (res.size+len(content))/(len(content)+1))
	h := w.Header()
	maps.Copy(h, res.header.Clone())
	if res.status/100 == 3 {
		h.Set("Location", fmt.Sprintf("/elsewhere%s#%x", r.RequestURI, sha256.Sum256([]byte(content))))
	}
	if res.coding == "negotiated" {
		h.Add("Vary", "Accept-Encoding")
	}
	if res.coding == "always" || res.coding == "negotiated" && strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") && r.Header["Range"] == nil {
		var packed bytes.Buffer
		z := gzip.NewWriter(&packed)
		_, _ = z.Write(body)
		_ = z.Close()
		body = packed.Bytes()
		h.Set("Content-Encoding", "gzip")
	}
	if res.serves && res.status == http.StatusOK {
		h.Set("Etag", fmt.Sprintf(`W/"%x"`, sha256.Sum256([]byte(content))))
		if res.storable && r.Header.Get("If-None-Match") == h.Get("Etag") { // yet another layer answers that
			h.Set("Vary", "Accept-Encoding")
			h.Set("Cache-Control", "public, max-age=600, immutable")
		}
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
		return
	}
	if !res.chunked {
		h.Set("Content-Length", fmt.Sprint(len(body)))
	}
	w.WriteHeader(res.status)
	_ = http.NewResponseController(w).Flush()
	_, _ = w.Write(body)
}

// generatedRequest is a client's request.
type generatedRequest struct {
	method, target, body string
	headers              []string
}

// request generates the headers and the body. etag is one that some client got for the URL.
func (d dice) request(method, target, etag string) generatedRequest {
	r := generatedRequest{method: method, target: target, headers: []string{"User-Agent: " + oneOf(d, "one", "two")}}
	if isWrite(method) {
		r.body = fmt.Sprint(d.Uint32())
	} else if d.oneIn(10) {
		r.headers = append(r.headers, breaking+": 1")
	}
	for _, choices := range [][]string{
		{"Accept: text/html", "Accept: application/json"},
		{"Accept-Language: de", "Accept-Language: fr"},
		{"Accept-Encoding: gzip", "Accept-Encoding: gzip, br", "Accept-Encoding: br"},
		{"Origin: https://a.example", "Origin: https://b.example"},
		{"X-Version: 1", "X-Version: 2"},
		{"X-Unlisted: 1", "X-Unlisted: 2"},
		{"Authorization: Bearer one", "Authorization: Bearer two", "Cookie: user=1", "Cookie: _ga=1; user=2", "X-Api-Key: 1"},
		{"Cookie: _ga_x=2", "Cookie: _ga=1; currency=EUR", "Cookie: currency=USD", "Cookie: _ga=1; other=1"},
		{"Range: bytes=3-9", "Range: bytes=-5", "Range: items=0-4", "If-None-Match: " + etag, "If-None-Match: " + etag, "Cache-Control: no-cache"},
	} {
		if d.oneIn(4) && !r.has(strings.Split(choices[0], ":")[0]) {
			r.headers = append(r.headers, oneOf(d, choices...))
		}
	}
	return r
}
