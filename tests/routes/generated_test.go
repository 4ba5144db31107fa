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

// resource is how the origin answers for one path. It is honest: whatever selects its response is
// in Vary or in the route's rules, or is a credential, except for the usual negotiation where it states no lifetime.
type resource struct {
	status    int
	header    http.Header
	storable  bool
	selectors []string // request headers that change the body
	personal  bool     // credentials change the body
	priced    bool     // so does the cookie currency
	size      int
	coding    string // "negotiated", "always" or empty
	serves    bool   // it answers conditions and ranges
	chunked   bool
}

var negotiated = []string{"Accept", "Accept-Language", "Origin"}

func (d dice) resource(route rules) resource {
	r := resource{status: oneOf(d, 200, 200, 200, 200, 404, 301), header: http.Header{}, personal: true, priced: route.cookies, storable: true,
		size: oneOf(d, 0, 40, 3000, 90_000), coding: oneOf(d, "", "", "negotiated", "always"), serves: d.oneIn(2), chunked: d.oneIn(3)}
	r.header["X-List"] = []string{"a", "b, c"}
	r.header.Set("Content-Type", oneOf(d, "text/plain", "application/json"))
	if r.status == http.StatusMovedPermanently {
		r.header.Set("Location", "/elsewhere")
	}
	for _, name := range append([]string{"X-Version", "User-Agent"}, negotiated...) {
		if d.oneIn(4) {
			r.selectors = append(r.selectors, name)
			r.header.Add("Vary", name)
		}
	}
	if route.vary {
		r.selectors = append(r.selectors, "X-Unlisted")
	}
	switch lifetime := oneOf(d, "max-age=600", "max-age=600", "public, max-age=600", "s-maxage=600", "no-cache", "none", "unstorable", "unstorable", "unstorable"); lifetime {
	case "none":
		r.selectors = append(r.selectors, negotiated...)
	case "unstorable":
		r.storable = false
		r.selectors = append(r.selectors, "X-Unlisted")
		name, value, _ := strings.Cut(oneOf(d, "Cache-Control: no-store", "Cache-Control: private, max-age=600", "Set-Cookie: id=1", "Vary: *"), ": ")
		r.header.Add(name, value)
		r.status = oneOf(d, r.status, r.status, 403, 503)
	default:
		r.header.Set("Cache-Control", lifetime)
		r.personal = lifetime == "max-age=600" || lifetime == "no-cache"
	}
	return r
}

// rules are those of the route.
type rules struct {
	override, status, vary, cookies bool
	query                           string
}

func (d dice) rules() rules {
	if d.oneIn(3) {
		return rules{}
	}
	return rules{d.oneIn(2), d.oneIn(2), d.oneIn(2), d.oneIn(2), oneOf(d, "", "sort: true", "ignore: 'utm_*', sort: true", "only: [a, b]")}
}

func (r rules) String() string {
	text := "query: { " + r.query + " }"
	for rule, on := range map[string]bool{
		"ttl: { override: 10m }":                                   r.override && !r.status,
		"ttl: { status: { 2xx: 10m, 404: off } }":                  r.status && !r.override,
		"ttl: { override: 10m, status: { 301: 1m } }":              r.override && r.status,
		"vary: X-Unlisted":                                         r.vary,
		"cookies: { ignore: '_ga*', bypass: user, key: currency }": r.cookies,
	} {
		if on {
			text += ", " + rule
		}
	}
	return text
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
	resources map[string]resource

	mu       sync.Mutex
	written  map[string]string     // by path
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
		o.written[r.URL.Path] = string(upload)
	}
	content := r.RequestURI + " " + o.written[r.URL.Path]
	o.mu.Unlock()
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		_, _ = io.WriteString(w, r.Method+" "+content) //nolint:gosec // no browser reads it
		return
	}
	o.resources[r.URL.Path].serve(w, r, content)
}

func isWrite(method string) bool { return method == "POST" || method == "PUT" || method == "DELETE" }

func (res resource) serve(w http.ResponseWriter, r *http.Request, content string) {
	names := res.selectors
	if res.personal {
		names = slices.Concat(names, []string{"Authorization", "Cookie", "X-Api-Key"})
	}
	for _, name := range names {
		content += fmt.Sprintf(" %s=%q", name, r.Header[name])
	}
	if currency, err := r.Cookie("currency"); err == nil && res.priced {
		content += " in " + currency.Value
	}
	body := bytes.Repeat([]byte(content+"\n"), (res.size+len(content))/(len(content)+1))
	h := w.Header()
	maps.Copy(h, res.header.Clone())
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
