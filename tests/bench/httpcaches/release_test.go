//go:build linux

package httpcaches

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
)

var compareRelease = flag.Bool("compare-release", false, "compare routes and keys with those of the last release")

// Scripts for wrk.
const (
	browserHeaders = `
wrk.headers["Accept"] = "application/json, text/plain, */*"
wrk.headers["Accept-Encoding"] = "gzip, deflate, br, zstd"
wrk.headers["Accept-Language"] = "en-US,en;q=0.9"
wrk.headers["User-Agent"] = "Mozilla/5.0 (X11; Linux x86_64) Chrome/140.0.0.0"
wrk.headers["Sec-Fetch-Mode"] = "cors"
`
	fourLanguages = `
local requests, sent = {}, 0
function init()
  for i, language in ipairs({"en", "de", "fr", "es"}) do
    wrk.headers["Accept-Language"] = language
    requests[i] = wrk.format()
  end
end
function request()
  sent = sent + 1
  return requests[sent % 4 + 1]
end
`
	manyHeaders = "for n = 1, 4000 do wrk.headers['h' .. n] = '' end\n"
	manyOptions = `wrk.headers["Connection"] = "keep-alive" .. string.rep(",z", 14000)` + "\n"
)

const (
	plainRoute     = "{ path: /, namespace: site }"
	sharingRoute   = "{ path: /, namespace: site, share-public: true }"
	routeWithRules = `{ path: "/{kind}/{id}", namespace: site, ttl: { override: 10m, status: { 404: 10s } }, tags: [items, "item:{id}"], invalidates: items,
  query: { ignore: "utm_*", sort: true }, cookies: { ignore: "_ga*", bypass: session, key: currency }, vary: Accept-Language, purge: 127.0.0.1/32 }`
)

// routeBench has the origin of TestRoutes. The first segment of a path is its Cache-Control header.
type routeBench struct {
	*testing.T
	origin string
	table  harness.Table
}

// TestRoutes compares hits and misses through a route, and hits of the key API, with release 0.5.0.
func TestRoutes(t *testing.T) {
	prereq.OptIn(t, *compareRelease, "-compare-release")
	if *binary == "" {
		*binary = harness.Build(t)
	}
	document := harness.Document("", 1<<10)
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", strings.Split(r.URL.Path, "/")[1])
		_, _ = io.WriteString(w, document)
	}))
	defer origin.Close()
	b := &routeBench{T: t, origin: origin.URL}

	current, old := b.start(*binary, plainRoute), b.start(released.Version("0.5.0").Binary(t), plainRoute)
	for _, w := range []struct{ name, path, script string }{
		{"Hits", "/max-age=600/item", ""},
		{"Hits with a browser's headers and `default-ttl`", "/no-transform/item", browserHeaders},
		{"Misses that are stored", "/max-age=600/%d-", harness.DistinctKeys},
		{"Misses with `no-store`", "/no-store/%d-", harness.DistinctKeys},
	} {
		b.table.Compare(t, w.name+", relative to release 0.5.0", 0.97, throughRoute(current, w.path, w.script), throughRoute(old, w.path, w.script))
	}
	recording, silent := b.start(*binary, plainRoute), b.start(buildWithout(t, recordingOfCauses...), plainRoute)
	for _, w := range []struct{ name, path, script string }{
		{"Hits", "/max-age=600/item", ""},
		{"Misses", "/max-age=600/%d-", harness.DistinctKeys},
	} {
		b.table.Compare(t, w.name+", relative to a build that records no causes", 0.98, throughRoute(recording, w.path, w.script), throughRoute(silent, w.path, w.script))
	}
	b.table.Compare(t, "Passes of a marker, relative to release 0.5.0", 0.9, throughRoute(current, "/no-store/item", ""), throughRoute(old, "/no-store/item", ""))
	handler, oldHandler := b.startHandler(*binary), b.startHandler(released.Version("0.5.0").Binary(t))
	for _, w := range []struct{ name, path, script string }{
		{"Hits of a fetch handler", "/max-age=600/item", ""},
		{"Misses of a fetch handler", "/max-age=600/%d-", harness.DistinctKeys},
	} {
		b.table.Compare(t, w.name+", relative to release 0.5.0", 0.97, throughRoute(handler, w.path, w.script), throughRoute(oldHandler, w.path, w.script))
	}
	for _, w := range []struct{ name, script string }{
		{"Hits of the key API in memory", ""},
		{"Hits of the key API in Redis", `wrk.headers["Cache-Control"] = "max-age=0"`},
	} {
		b.table.Compare(t, w.name+", relative to release 0.5.0", 0.97, byKey(current, w.script), byKey(old, w.script))
	}
	const visitor = browserHeaders + `wrk.headers["Cookie"] = "_ga=GA1.1.123456789.1700000000; currency=EUR"` + "\n"
	withRules := func(binary string) harness.Side {
		return throughRoute(b.start(binary, routeWithRules), "/no-cache/item?page=2&utm_source=news&cat=a", visitor)
	}
	b.table.Compare(t, "Hits that use every rule, relative to release 0.5.0", 0.97, withRules(*binary), withRules(released.Version("0.5.0").Binary(t)))
	b.table.Compare(t, "Hits that use every rule, relative to those on a route without rules", 0.9, withRules(*binary),
		throughRoute(b.start(*binary, sharingRoute), "/s-maxage=600/item?page=2&utm_source=news&cat=a", visitor))
	b.table.Compare(t, "Requests with 4,000 headers and 14,000 options in `Connection`, relative to those without the options", 0.5,
		throughRoute(b.start(*binary, plainRoute), "/no-store/item", manyHeaders+manyOptions),
		throughRoute(b.start(*binary, plainRoute), "/no-store/item", manyHeaders))

	t.Logf("Responses have 1 KiB. %s\n\n%s", harness.CompareMethod, &b.table)
}

// TestVariants compares hits of URLs with and without variants with release 0.6.0.
func TestVariants(t *testing.T) {
	prereq.OptIn(t, *compareRelease, "-compare-release")
	if *binary == "" {
		*binary = harness.Build(t)
	}
	document := harness.Document("", 1<<10)
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "max-age=600")
		w.Header()["Vary"] = r.URL.Query()["vary"]
		_, _ = io.WriteString(w, document)
	}))
	defer origin.Close()
	b := &routeBench{T: t, origin: origin.URL}
	current, old := b.start(*binary, plainRoute), b.start(released.Version("0.6.0").Binary(t), plainRoute)
	for _, w := range []struct {
		name, path, script string
		target             float64
	}{
		{"Hits without variants", "/item", browserHeaders, 0.97},
		{"Hits of four languages", "/item?vary=Accept-Language", browserHeaders + fourLanguages, 0.9},
	} {
		b.table.Compare(t, w.name+", relative to release 0.6.0", w.target, throughRoute(current, w.path, w.script), throughRoute(old, w.path, w.script))
	}
	t.Logf("Responses have 1 KiB. %s\n\n%s", harness.CompareMethod, &b.table)
}

func (b *routeBench) start(binary, route string) *harness.Server {
	return harness.StartAllListeners(b.T, binary, redistest.Start(b.T).Addr,
		fmt.Sprintf("routes: [%s]\nnamespaces: { site: { loader: { http: { origin: %q, default-ttl: 10m } } } }\n", route, b.origin))
}

func (b *routeBench) startHandler(binary string) *harness.Server {
	script := fmt.Sprintf("export default { fetch: (request) => fetch(%q + new URL(request.url).pathname) }", b.origin)
	return harness.StartAllListeners(b.T, binary, redistest.Start(b.T).Addr, fmt.Sprintf("routes: [%s]\nnamespaces: { site: { loader: "+
		"{ js: { inline: %q, state: pooled }, allow: { http: %q, networks: 127.0.0.0/8 } } } }\n", plainRoute, script, b.origin))
}

func throughRoute(s *harness.Server, path, script string) harness.Side {
	return harness.Side{PID: s.PID, URL: "http://" + s.Proxy + path, Script: script}
}

func byKey(s *harness.Server, script string) harness.Side {
	return harness.Side{PID: s.PID, URL: s.URL(harness.KeyPath("site", url.PathEscape("/max-age=600/item"))), Script: script}
}
