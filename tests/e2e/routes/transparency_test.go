package routes_test

import (
	"cmp"
	"compress/gzip"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var seeds = flag.Uint64("seeds", 6, "the number of origins that TestProxyIsTransparent generates")

// The headers that the proxy may add or change, as docs/reference/http-forwarding.md lists them.
var (
	addedToRequests  = []string{"Via", "X-Forwarded-For", "X-Forwarded-Proto"}
	addedToResponses = []string{"Cache-Status", "X-Request-Id"}
)

// comparison sends each request to an origin directly and through the proxy.
type comparison struct {
	*testing.T
	origin        *generatedOrigin
	rules         rules
	direct, proxy string
	redis         string // the section of the configuration
	transport     *http.Transport
	probes, hits  atomic.Int64
	etags         sync.Map // by target
}

func TestProxyIsTransparent(t *testing.T) {
	count := *seeds
	if testing.Short() {
		count = 1
	}
	t.Parallel()
	for seed := range count {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			d := dice{rand.New(rand.NewPCG(seed, 0))} //nolint:gosec // it must be repeatable
			c := newComparison(t, d)
			for n := 0; n < 150 && !t.Failed(); n++ {
				if n == 75 {
					c.compareScripts(d)
				}
				resource := d.IntN(len(c.origin.resources))
				if d.oneIn(8) {
					c.compare(d.request(oneOf(d, "POST", "PUT", "DELETE", "OPTIONS"), d.target(resource, c.rules), `"none"`))
				}
				target := d.target(resource, c.rules)
				etag, _ := c.etags.LoadOrStore(target, `"none"`)
				var clients sync.WaitGroup
				for range 1 + d.IntN(4) {
					r := d.request(oneOf(d, "GET", "GET", "GET", "GET", "HEAD"), target, fmt.Sprint(etag))
					clients.Go(func() { c.compare(r) })
				}
				clients.Wait()
			}
			if c.hits.Load() == 0 {
				t.Error("nothing came from the cache")
			}
		})
	}
}

func newComparison(t *testing.T, d dice) *comparison {
	o := &generatedOrigin{resources: map[string]resource{}, written: map[string]string{}, received: map[string][]received{}}
	rules := d.rules()
	for n := range 12 {
		o.resources[fmt.Sprint(n)] = d.resource(rules)
	}
	server := httptest.NewServer(o)
	t.Cleanup(server.Close)
	redis := "redis: { addresses: '" + redistest.Start(t).Addr + "', command-timeout: 20s }\n"
	in := start(t, listeners+redis+fmt.Sprintf("routes: [{ path: '/{id}', namespace: site, harmless-headers: X-Probe, credentials: %s, %s }]\n"+
		"namespaces: { site: { loader: { http: { origin: '%s', default-ttl: %s } } } }\n", oneOf(d, "pass", "key"), rules, server.URL, oneOf(d, "10m", "off")))
	c := &comparison{T: t, origin: o, rules: rules, direct: server.Listener.Addr().String(), proxy: in.proxy, redis: redis,
		transport: &http.Transport{DisableCompression: true}}
	t.Cleanup(c.transport.CloseIdleConnections)
	return c
}

// send returns the response, and the requests that the origin got before it.
func (c *comparison) send(address string, r generatedRequest) (servicetest.Response, []received) {
	probe := fmt.Sprint(c.probes.Add(1))
	response, err := servicetest.TryOn(noRedirects{c.transport}, address, r.method+" "+r.target, r.body, append(slices.Clip(r.headers), "X-Probe: "+probe)...)
	if err != nil {
		c.Errorf("%+v: %v", r, err)
	}
	return response, c.origin.take(probe)
}

// noRedirects hides Location from the client, under another name.
type noRedirects struct{ http.RoundTripper }

func (n noRedirects) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := n.RoundTripper.RoundTrip(r)
	if err == nil && response.Header["Location"] != nil {
		response.Header["Redirect"] = response.Header["Location"]
		delete(response.Header, "Location")
	}
	return response, err
}

func (c *comparison) compare(r generatedRequest) {
	got, forwarded := c.send(c.proxy, r)
	if isHit(got) {
		c.hits.Add(1)
	}
	if r.has(breaking) && got.Status == http.StatusBadGateway {
		return
	}
	r = r.without(breaking) // the cache has answered it
	res := c.origin.resources[resourceOf(r.target)]
	var fault string
	if res.storable && (r.method == http.MethodGet || r.method == http.MethodHead) {
		fault = c.judgeStorable(c.answered(r, got, forwarded), got)
	} else {
		fault = c.judgeUnstorable(r, got, forwarded)
	}
	if fault != "" {
		c.Errorf("%s\nrules: %v\nrequest: %+v\nresource: %+v\ngot: %d %v %.200q", fault, c.rules, r, res, got.Status, got.Header, got.Body)
	}
	if etag := got.Header.Get("Etag"); etag != "" {
		c.etags.Store(r.target, etag)
	}
}

// answered returns the request whose response the client must get. That is its own, except that an entry,
// or a part of a response that is being stored, does not depend on what the rules leave out of its key.
func (c *comparison) answered(r generatedRequest, got servicetest.Response, forwarded []received) generatedRequest {
	status := got.Header.Get("Cache-Status")
	isEntry := strings.HasPrefix(status, "cocache-l") || strings.HasSuffix(status, "detail=storing") || strings.HasSuffix(status, "detail=degraded")
	isPart := strings.Contains(status, "fwd=uri-miss") && strings.HasSuffix(status, "detail=partial") && forwarded[0].differsFrom(r)
	if (isEntry || isPart) && got.Header["Redirect"] == nil {
		return c.rules.filling(r)
	}
	return r
}

// judgeUnstorable requires that neither side can tell the proxy from the other side.
func (c *comparison) judgeUnstorable(r generatedRequest, got servicetest.Response, forwarded []received) string {
	if len(forwarded) == 2 && forwarded[0].differsFrom(r) { // the first could have filled
		forwarded = forwarded[1:]
	}
	if len(forwarded) != 1 {
		return fmt.Sprintf("the origin got %d requests", len(forwarded))
	}
	if forwarded[0].header.Get("Accept-Encoding") == "identity" && !r.has("Authorization", "X-Api-Key") && !r.hasValue("Cookie", "user=") && r.method == http.MethodGet {
		r = r.without("Accept-Encoding") // as in an anonymous request that may fill
		r.headers = append(r.headers, "Accept-Encoding: identity")
	}
	want, sent := c.send(c.direct, r)
	for _, name := range append([]string{"X-Probe"}, addedToRequests...) {
		delete(forwarded[0].header, name)
		delete(sent[0].header, name)
	}
	got.Header = got.Header.Clone()
	for _, name := range append([]string{"Date"}, addedToResponses...) {
		delete(got.Header, name)
		delete(want.Header, name)
	}
	if want.Header["Content-Length"] == nil && got.Header.Get("Content-Length") == fmt.Sprint(len(got.Body)) && r.method != http.MethodHead {
		delete(got.Header, "Content-Length") // a chunked body that has ended at once needs no chunks
	}
	switch {
	case !reflect.DeepEqual(forwarded, sent):
		return fmt.Sprintf("the origin got %v, want %v", forwarded, sent)
	case !reflect.DeepEqual(got, want):
		return fmt.Sprintf("want %d %v %.200q", want.Status, want.Header, want.Body)
	}
	return ""
}

// judgeStorable requires that the client gets the origin's whole response for it, or the part that it asked for.
func (c *comparison) judgeStorable(r generatedRequest, got servicetest.Response) string {
	plain := r.without("Range", "If-None-Match", "Accept-Encoding")
	plain.method = http.MethodGet
	want, _ := c.send(c.direct, plain)
	body, coding := got.Body, got.Header.Get("Content-Encoding")
	if coding == "gzip" && want.Header["Content-Encoding"] == nil && r.hasValue("Accept-Encoding", "gzip") && got.Status != http.StatusPartialContent {
		body, coding = gunzip(body), ""
	}
	switch {
	case got.Status == http.StatusNotModified && r.has("If-None-Match"):
		want.Body, want.Status = "", got.Status
		if etag := want.Header.Get("Etag"); etag != "" && !r.hasValue("If-None-Match", etag) {
			return "the client does not have " + etag
		}
	case got.Status == http.StatusRequestedRangeNotSatisfiable && r.has("Range"):
		if own, _ := c.send(c.direct, r); own.Status == got.Status {
			return ""
		}
	case got.Status == http.StatusPartialContent && r.has("Range"):
		var first, last, size int
		if _, err := fmt.Sscanf(got.Header.Get("Content-Range"), "bytes %d-%d/%d", &first, &last, &size); err != nil || size != len(want.Body) {
			return fmt.Sprintf("the range is not one of %d bytes", len(want.Body))
		}
		want.Body, want.Status = want.Body[first:last+1], got.Status
	}
	if r.method == http.MethodHead {
		want.Body = ""
	}
	switch {
	case got.Status != want.Status || body != want.Body:
		return fmt.Sprintf("want %d %.200q", want.Status, want.Body)
	case got.Status != http.StatusNotModified && coding != want.Header.Get("Content-Encoding"):
		return "the coding is " + cmp.Or(coding, "missing")
	case !slices.Equal(got.Header["X-List"], want.Header["X-List"]), !slices.Equal(got.Header["Redirect"], want.Header["Redirect"]):
		return fmt.Sprintf("want the headers %v", want.Header)
	}
	return ""
}

// differsFrom reports whether the origin got another URL or other cookies than the client sent.
func (got received) differsFrom(r generatedRequest) bool {
	cookie := got.header.Get("Cookie")
	return got.line != r.method+" "+r.target || r.has("Cookie") && !slices.Contains(r.headers, "Cookie: "+cookie)
}

func gunzip(body string) string {
	z, err := gzip.NewReader(strings.NewReader(body))
	if err != nil {
		return body
	}
	plain, _ := io.ReadAll(z)
	return string(plain)
}

func (r generatedRequest) has(names ...string) bool {
	return len(r.without(names...).headers) < len(r.headers)
}

func (r generatedRequest) hasValue(name, part string) bool {
	return slices.ContainsFunc(r.headers, func(line string) bool { return strings.HasPrefix(line, name+": ") && strings.Contains(line, part) })
}

func (r generatedRequest) without(names ...string) generatedRequest {
	r.headers = slices.DeleteFunc(slices.Clone(r.headers), func(line string) bool {
		name, _, _ := strings.Cut(line, ": ")
		return slices.Contains(names, name)
	})
	return r
}
