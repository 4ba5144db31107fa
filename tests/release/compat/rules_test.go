package compat_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
)

// site is a Redis and an origin for testdata/rules.yaml. Every response of the origin is unique, and
// only a rule makes it cacheable.
type site struct {
	t      *testing.T
	redis  *redistest.Server
	origin string
}

func newSite(t *testing.T) site {
	var responses atomic.Int64
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "no-cache")
		_, _ = fmt.Fprint(w, "response ", responses.Add(1))
	}))
	t.Cleanup(origin.Close)
	return site{t, redistest.Start(t), origin.URL}
}

// start runs an instance whose rule ttl.override has that lifetime.
func (s site) start(binary, lifetime string) process {
	s.t.Helper()
	p := launch(s.t, binary, "testdata/rules.yaml", "REDIS="+s.redis.Addr, "ORIGIN="+s.origin, "LIFETIME="+lifetime)
	p.running.AwaitReady(s.t)
	return p
}

// stored returns the body of a read, once the instance has stored it in Redis.
func (p process) stored(e exchange) string {
	p.t.Helper()
	p.expect(e)
	return p.expect(e).Body // a miss is answered before its fill, but this read waits for that
}

// testSameRules has one build find the record of the rules, the variants and the tags of another.
func testSameRules(t *testing.T, writerBinary, readerBinary string) {
	s := newSite(t)
	product := get("/products/1?a=1&b=2", "response")
	reads := []exchange{
		product,
		product.with("X-Api-Version: 2"),
		product.with("Cookie: currency=EUR"),
		product.with("Accept-Language: de"),
		get("/products/2", "response"),
		get("/carts/books", "ada").with("X-User: ada"),
		get("/carts/books", "grace").with("X-User: grace"),
	}
	writer := s.start(writerBinary, "1h")
	readOf := map[string]exchange{}
	for _, e := range reads {
		readOf[writer.stored(e)] = e
	}
	if len(readOf) != len(reads) {
		t.Fatalf("%d requests got only %d different responses", len(reads), len(readOf))
	}
	plain, other := writer.expect(product).Body, writer.expect(get("/products/2", "")).Body
	writer.stop()

	// If this build computed another digest of the rules, its start would invalidate the namespace.
	reader := s.start(readerBinary, "1h")
	for body, e := range readOf {
		if got := reader.expect(e).Body; got != body {
			t.Errorf("%s with %q = %q, want the stored %q", e.request, e.header, got, body)
		}
	}
	if got := reader.expect(get("/products/1?utm_source=news&b=2&a=1", "").with("Cookie: _ga=1")).Body; got != plain {
		t.Errorf("another spelling of the URL = %q, want the stored %q", got, plain)
	}

	reader.expect(exchange{request: "POST /orders/1", status: http.StatusOK}, write("DELETE carts/keys/books", "", ""))
	for body, e := range readOf {
		if got := reader.expect(e).Body; (got == body) != (body == other) {
			t.Errorf("after the invalidations, %s with %q = %q; it was %q", e.request, e.header, got, body)
		}
	}
}

// testChangedRules checks that a build invalidates a namespace for which another has recorded different rules.
func testChangedRules(t *testing.T, writerBinary, readerBinary string) {
	s := newSite(t)
	writer := s.start(writerBinary, "1h")
	writer.stored(get("/products/1", "response"))
	writer.stop()
	const entries = "cocache:{}shop:*"
	if got := s.redis.Do(t, "KEYS", entries); got == "*0\r\n" {
		t.Fatal("the response is not in Redis")
	}

	// A read would miss in any case, because each response has the digest of its rules.
	s.start(readerBinary, "2h")
	s.redis.Await(t, "*0\r\n", "KEYS", entries)
}

// routeMetrics lists the metrics of routes.
func routeMetrics(t *testing.T, binary string) surface {
	p := newSite(t).start(binary, "1h")
	p.stored(get("/products/1", "response"))
	return p.metricsWith("cocache_route_").require(t, "metric cocache_route_responses_total counter")
}

// testGuardedPage has release 0.4.0 store a member's page where visitors find it. Its other entries stay in use,
// although that release keeps no record of pass-host.
func testGuardedPage(t *testing.T, old, current string) {
	var reads atomic.Int64
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", map[string]string{"/members": "s-maxage=3600", "/page": "max-age=3600"}[r.URL.Path])
		_, _ = fmt.Fprint(w, "read ", reads.Add(1), " by a member: ", r.Header["Cookie"] != nil)
	}))
	t.Cleanup(origin.Close)
	env := []string{"REDIS=" + redistest.Start(t).Addr, "ORIGIN=" + origin.URL}
	start := func(binary string) process {
		p := launch(t, binary, "testdata/pass-host.yaml", env...)
		p.running.AwaitReady(t)
		return p
	}
	visit := func(path, want string) exchange { return get(path, want).with("Host: shop.test") }

	before := start(old)
	before.stored(get("/members", "member: true").with("Cookie: session=1"))
	before.expect(get("/members", "member: true"))
	page := before.stored(visit("/page", "member: false"))
	before.stored(visit("/%70age", "member: false"))

	after := start(current)
	after.expect(get("/members", "member: false"), visit("/page", page))
	stale := before.expect(visit("/%70age", "")).Body
	before.stop()
	after.expect(visit("/page", page), exchange{request: "PUT /%70age", header: "Host: shop.test", status: http.StatusOK})
	if start(old).expect(visit("/%70age", "")).Body == stale {
		t.Error("a write has missed the entry of release 0.4.0")
	}
}

// testAudience covers what says who may get a response: the flags of a public entry, and the record of pass-host.
func testAudience(t *testing.T, writerBinary, readerBinary string) {
	var reads atomic.Int64
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "public, max-age=3600, immutable")
		_, _ = fmt.Fprint(w, "read ", reads.Add(1))
	}))
	t.Cleanup(origin.Close)
	server := redistest.Start(t)
	start := func(binary, passHost string) process {
		p := launch(t, binary, "testdata/audience.yaml", "REDIS="+server.Addr, "ORIGIN="+origin.URL, "PASS_HOST="+passHost)
		p.running.AwaitReady(t)
		return p
	}
	page := get("/page", "read 1").with("Host: shop.test")
	writer := start(writerBinary, "true")
	writer.stored(page)
	writer.stop()

	// The reader's start invalidates nothing. It knows that the entry is no user's own, and that it suits every user.
	reader := start(readerBinary, "true")
	reader.expect(page, page.with("Cookie: session=1"))
	reader.stop()
	start(writerBinary, "true").expect(page)

	// A read would miss in any case, because the key of an entry has its host only with pass-host.
	start(readerBinary, "false")
	server.Await(t, "*0\r\n", "KEYS", "cocache:{}site:*")
}
