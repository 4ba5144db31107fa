package compat_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// handlerEntry is a response of testdata/handler.yaml that gets stored.
type handlerEntry struct {
	name string
	exchange
	fields   []string      // some of its header fields
	lifetime time.Duration // from its load on
	age      time.Duration // at its load
}

func answers(path string, status int, body string) exchange {
	return exchange{request: "GET " + path, status: status, contains: body}
}

const (
	handlerTTL       = 2 * time.Hour // as in the configuration
	handlerAbsentTTL = 30 * time.Minute
)

var handlerEntries = []handlerEntry{
	{name: "page", exchange: get("/page?b=2&a=1", "page ?b=2&a=1"), lifetime: 20 * time.Minute, fields: []string{
		"Cache-Control: public, max-age=60, s-maxage=1200", "Content-Type: text/html; charset=utf-8", `ETag: "first"`,
		"Last-Modified: Mon, 02 Jan 2006 15:04:05 GMT", "X-Catalog: winter, summer",
	}},
	{name: "other query", exchange: get("/page?a=1", "page ?a=1"), lifetime: 20 * time.Minute},
	{name: "aged", exchange: get("/aged", "aged"), lifetime: 50 * time.Minute, age: 10 * time.Minute},
	{name: "cdn", exchange: get("/cdn", "cdn"), lifetime: 40 * time.Minute, fields: []string{"Cache-Control: max-age=5"}},
	{name: "image", exchange: get("/image", "\x00\xff\r\n"), lifetime: handlerTTL,
		fields: []string{"Content-Type: image/png"}},
	{name: "large", exchange: get("/large", compressible), lifetime: handlerTTL},
	{name: "empty", exchange: answers("/empty", 204, ""), lifetime: handlerTTL},
	{name: "moved", exchange: answers("/moved", 300, "moved"), lifetime: handlerTTL,
		fields: []string{"Location: /page?a=1"}},
	{name: "missing", exchange: answers("/missing", 404, "no such page"), lifetime: handlerAbsentTTL},
	{name: "broken", exchange: answers("/broken", 503, "broken"), lifetime: 15 * time.Minute},
	{name: "varying", exchange: get("/varying", "varying").with("Accept-Language: de"), lifetime: handlerTTL,
		fields: []string{"Vary: Accept-Language"}},
	{name: "forced", exchange: get("/forced", "forced"), lifetime: 45 * time.Minute},
	{name: "route with a key", exchange: get("/by-name/a%20b", "/names/a%20b"), lifetime: handlerTTL},
	{name: "key API", exchange: answers("app/keys/moved", 300, "moved"), lifetime: handlerTTL,
		fields: []string{"Cocache-Location: /page?a=1", "Cocache-Loader-Status: 300"}},
	{name: "ada", exchange: get("/account", "account of ada").with("X-User: ada"), lifetime: 25 * time.Minute,
		fields: []string{"Cache-Control: private", "Vary: X-User"}},
	{name: "grace", exchange: get("/account", "account of grace").with("X-User: grace"), lifetime: 25 * time.Minute},
}

// newHandlerFleet returns a function that serves testdata/handler.yaml on one Redis, and the count of the handler's calls.
// Requests to its instances name the same host by default, as behind a load balancer.
func newHandlerFleet(t *testing.T) (serve func(binary string) process, calls *atomic.Int64) {
	calls = new(atomic.Int64)
	counter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprint(w, calls.Add(1))
	}))
	t.Cleanup(counter.Close)
	env := []string{"REDIS=" + redistest.Start(t).Addr, "ORIGIN=" + counter.URL}
	return func(binary string) process {
		p := launch(t, binary, "testdata/handler.yaml", env...)
		p.host = "www.example.com"
		p.running.AwaitReady(t)
		return p
	}, calls
}

// testFetchHandler checks that one build serves the responses that a fetch handler has returned in another, for
// their lifetimes and without calling the handler. The field X-Call has the number of the call that made a response.
//
// Release 0.5.0 cannot tell which host a later release's entry is for, so as the reader it must call its handler.
func testFetchHandler(t *testing.T, writerBinary, readerBinary string, reloads bool) {
	serve, calls := newHandlerFleet(t)
	writer, began := serve(writerBinary), time.Now()
	stored := map[string]servicetest.Response{}
	for _, e := range handlerEntries {
		stored[e.name] = writer.expect(e.exchange, e.exchange) // the second read waits for the fill
	}
	private := get("/private", "private")
	writer.expect(private)
	loads := calls.Load()
	if want := int64(len(handlerEntries) + 1); loads != want {
		t.Fatalf("the writer called the handler %d times, want %d", loads, want)
	}

	reader := serve(readerBinary)
	if reloads {
		for _, e := range handlerEntries {
			if got := reader.expect(e.exchange).Header; got.Get("X-Call") == stored[e.name].Header.Get("X-Call") {
				t.Errorf("%s: the reader has served the writer's entry: %v", e.name, got)
			}
		}
		reader.expect(private) // whose key has a pass marker
		return
	}
	for _, e := range handlerEntries {
		e.check(t, reader.expect(e.exchange), stored[e.name], began)
	}
	reader.expect(
		answers("/page?b=2&a=1", http.StatusNotModified, "").with(`If-None-Match: "first"`),
		get("app/keys/names%2Fa%20b", "/names/a%20b"),
	)
	if extra := calls.Load() - loads; extra != 0 {
		t.Errorf("the reader called the handler %d times for stored responses", extra)
	}
	next := fmt.Sprint(calls.Load() + 1)
	if got := reader.expect(private).Header.Get("X-Call"); got != next {
		t.Errorf("the private response is from call %s, want the new call %s", got, next)
	}

	// The reader finds the tags of each entry, and the link from a caller's entry to its plain key.
	for _, path := range []string{"tags/sale", "tags/large", "tags/forced", "keys/%2Faccount"} {
		reader.expect(write("DELETE app/"+path, "", ""))
	}
	invalidated := []string{"page", "other query", "large", "forced", "ada", "grace"}
	for _, e := range handlerEntries {
		got, before := reader.expect(e.exchange).Header.Get("X-Call"), stored[e.name].Header.Get("X-Call")
		if (got != before) != slices.Contains(invalidated, e.name) {
			t.Errorf("%s: after the invalidations, the response is from call %s; it was from call %s", e.name, got, before)
		}
	}
}

// testHandlerHosts checks that one build finds the entries that another has stored for each host, and gives them to no other.
func testHandlerHosts(t *testing.T, writerBinary, readerBinary string) {
	forHost := func(host, path string) exchange { return get(path, "<http://"+host+path+">").with("Host: " + host) }
	entries := []exchange{
		forHost("one.example.com", "/url"), // the first host's entry is under the key itself
		forHost("two.example.com", "/url"),
		forHost("one.example.com:81", "/url"),
		forHost("one.example.com", "/%75rl"),
		get("app/keys/%2Furl", "<http://www.example.com/url>"),
		forHost("one.example.com", "/plain"),
		forHost("two.example.com", "/plain"),
		answers("/none", http.StatusNotFound, `"key-not-found"`),
	}
	serve, calls := newHandlerFleet(t)
	wantCalls := func(p process, want int, exchanges ...exchange) {
		t.Helper()
		before := calls.Load()
		for _, e := range exchanges {
			p.expect(e, e) // the second read waits for the fill
		}
		if got := calls.Load() - before; got != int64(want) {
			t.Errorf("%s called the handler %d times, want %d", p.binary, got, want)
		}
	}
	wantCalls(serve(writerBinary), len(entries), entries...)

	reader := serve(readerBinary)
	wantCalls(reader, 0, entries...)
	wantCalls(reader, 1, forHost("two.example.com:81", "/url"))

	reader.expect(write("DELETE app/keys/%2Furl", "", ""), write("DELETE app/keys/%2Fplain", "", ""), write("DELETE app/keys/%2Fnone", "", ""))
	wantCalls(reader, len(entries), entries...)
}

// testSpellings checks that a release which invalidates a URL as it is spelled reaches what the current build
// has loaded or written under that spelling.
func testSpellings(t *testing.T, oldBinary, currentBinary string) {
	serve, _ := newHandlerFleet(t)
	old, current := serve(oldBinary), serve(currentBinary)
	for _, path := range []string{"/names/caf%c3%a9", "/names/a%40b"} {
		key := "app/keys/" + url.PathEscape(path)
		callOf := func() string { return current.expect(get(path, "")).Header.Get("X-Call") }
		before := callOf()
		if again := callOf(); again != before {
			t.Errorf("%s is not cached: calls %s and %s", path, before, again)
		}
		old.expect(write("DELETE "+key, "", ""))
		servicetest.Eventually(t, path+" is loaded again", func() bool { return callOf() != before })

		current.expect(write("PUT "+key, `"put"`, "Content-Type: application/json"), get(key, `"put"`))
		old.expect(write("DELETE "+key, "", ""))
		servicetest.Eventually(t, "the value written to "+path+" is gone", func() bool { return callOf() != "" })
	}
}

var remainingSeconds = regexp.MustCompile(`^cocache-l1; hit; ttl=(\d+)`)

// check compares the reader's first response with a hit of the writer, whose load was after began.
func (e handlerEntry) check(t *testing.T, got, writers servicetest.Response, began time.Time) {
	t.Helper()
	if got.Body != e.contains {
		t.Errorf("%s: body = %.80q, want %.80q", e.name, got.Body, e.contains)
	}
	for _, field := range e.fields {
		name, want, _ := strings.Cut(field, ": ")
		if value := strings.Join(got.Header.Values(name), ", "); value != want {
			t.Errorf("%s: %s = %q, want %q", e.name, name, value, want)
		}
	}
	if fields, want := lastingFields(got), lastingFields(writers); !reflect.DeepEqual(fields, want) {
		t.Errorf("%s: header = %q, want the writer's %q", e.name, fields, want)
	}

	elapsed := time.Since(began) + time.Second // the fields have whole seconds
	isBetween := func(seconds string, least, most time.Duration) bool {
		n, err := strconv.Atoi(seconds)
		return err == nil && least <= time.Duration(n)*time.Second && time.Duration(n)*time.Second <= most
	}
	status := got.Header.Get("Cache-Status")
	match := remainingSeconds.FindStringSubmatch(status)
	if match == nil || !isBetween(match[1], e.lifetime-elapsed, e.lifetime) {
		t.Errorf("%s: Cache-Status = %q, want a hit in Redis with the rest of %s", e.name, status, e.lifetime)
	}
	if age := got.Header.Get("Age"); strings.HasPrefix(e.request, "GET /") && !isBetween(age, e.age, e.age+elapsed) {
		t.Errorf("%s: Age = %q, want at most %s more than %s", e.name, age, elapsed, e.age)
	}
}

// lastingFields returns a response's header without the fields that differ between hits.
func lastingFields(r servicetest.Response) http.Header {
	header := r.Header.Clone()
	for _, name := range []string{"Age", "Cache-Status", "Cocache-TTL", "Date", "X-Request-Id"} {
		header.Del(name)
	}
	return header
}
