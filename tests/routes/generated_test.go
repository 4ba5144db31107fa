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
// in Vary or is a credential, except for the usual negotiation where it states no lifetime.
type resource struct {
	status    int
	header    http.Header
	storable  bool
	selectors []string // request headers that change the body
	personal  bool     // credentials change the body
	size      int
	coding    string // "negotiated", "always" or empty
	serves    bool   // it answers conditions and ranges
	chunked   bool
}

var negotiated = []string{"Accept", "Accept-Language", "Origin"}

func (d dice) resource() resource {
	r := resource{status: oneOf(d, 200, 200, 200, 200, 404, 301), header: http.Header{}, personal: true, storable: true,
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

// received is a request as the origin saw it.
type received struct {
	line, body string
	header     http.Header
}

// generatedOrigin serves resources. A write changes the response for its URL.
type generatedOrigin struct {
	resources map[string]resource

	mu       sync.Mutex
	written  map[string]string     // by URL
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
		o.written[r.RequestURI] = string(upload)
	}
	content := r.RequestURI + " " + o.written[r.RequestURI]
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
		{"Authorization: Bearer one", "Authorization: Bearer two", "Cookie: user=1", "Cookie: user=2", "X-Api-Key: 1"},
		{"Range: bytes=3-9", "Range: bytes=-5", "Range: items=0-4", "If-None-Match: " + etag, "If-None-Match: " + etag, "Cache-Control: no-cache"},
	} {
		if d.oneIn(4) {
			r.headers = append(r.headers, oneOf(d, choices...))
		}
	}
	return r
}
