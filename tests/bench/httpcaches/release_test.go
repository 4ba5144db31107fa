//go:build linux

package httpcaches

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/prereq"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/released"
	"github.com/cocache/cocache/tests/servicetest"
)

var routeResults = flag.String("route-results", "", "compare routes with those of the last release, and write the table to this file")

// Scripts for wrk.
const (
	browserHeaders = `
wrk.headers["Accept"] = "application/json, text/plain, */*"
wrk.headers["Accept-Encoding"] = "gzip, deflate, br, zstd"
wrk.headers["Accept-Language"] = "en-US,en;q=0.9"
wrk.headers["User-Agent"] = "Mozilla/5.0 (X11; Linux x86_64) Chrome/140.0.0.0"
wrk.headers["Sec-Fetch-Mode"] = "cors"
`
	distinctURLs = `
local count = 0
function request()
  count = count + 1
  return wrk.format(nil, wrk.path .. count)
end`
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

// TestRoutes compares hits and misses through a route with release 0.4.0, in alternating rounds.
func TestRoutes(t *testing.T) {
	prereq.OptIn(t, *routeResults != "", "-route-results FILE")
	if *binary == "" {
		// harness.Build would use profile-guided optimization, which the release's build here does not.
		*binary = filepath.Join(t.TempDir(), "cocache-run")
		servicetest.Shell{Dir: "../../.."}.Run(t, "go", "build", "-buildvcs=false", "-pgo=off", "-o", *binary, "./cmd/cocache-run")
	}
	document := harness.Document("", 1<<10)
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", strings.Split(r.URL.Path, "/")[1])
		_, _ = io.WriteString(w, document)
	}))
	defer origin.Close()
	b := &routeBench{T: t, origin: origin.URL}

	current, old := b.start(*binary, plainRoute), b.start(released.Version("0.4.0").Binary(t), plainRoute)
	for _, w := range []struct{ name, path, script string }{
		{"Hits", "/max-age=600/item", ""},
		{"Hits with a browser's headers and `default-ttl`", "/no-transform/item", browserHeaders},
		{"Misses that are stored", "/max-age=600/%d-", distinctURLs},
		{"Misses with `no-store`", "/no-store/%d-", distinctURLs},
	} {
		b.compare(w.name+", relative to release 0.4.0", 0.95, b.rate(current, w.path, w.script), b.rate(old, w.path, w.script))
	}
	const visitor = browserHeaders + `wrk.headers["Cookie"] = "_ga=GA1.1.123456789.1700000000; currency=EUR"` + "\n"
	b.compare("Hits that use every rule, relative to those on a route without rules", 0.9,
		b.rate(b.start(*binary, routeWithRules), "/no-cache/item?page=2&utm_source=news&cat=a", visitor),
		b.rate(b.start(*binary, sharingRoute), "/s-maxage=600/item?page=2&utm_source=news&cat=a", visitor))
	b.compare("Requests with 4,000 headers and 14,000 options in `Connection`, relative to those without the options", 0.5,
		b.rate(current, "/no-store/item", manyHeaders+manyOptions), b.rate(current, "/no-store/item", manyHeaders))

	page := fmt.Sprintf("# Routes\n\n`go test -C tests/bench ./httpcaches -v -run TestRoutes -route-results ROUTES.md` with %s on %d %s CPUs, "+
		"which the instance shares with wrk, Redis and the origin.\nwrk requests responses of 1 KiB over %d connections, from both sides in turn. "+
		"A result is the median ratio of their rates in %d rounds of one second, with its range.\n\n%s",
		runtime.Version(), runtime.NumCPU(), runtime.GOARCH, routeConnections, routeRounds, &b.table)
	t.Log("\n" + page)
	harness.Check(t, os.WriteFile(*routeResults, []byte(page), 0o644))
}

const routeConnections, routeRounds = 32, 15

func (b *routeBench) start(binary, route string) *harness.Server {
	return harness.StartAllListeners(b.T, binary, redistest.Start(b.T).Addr,
		fmt.Sprintf("routes: [%s]\nnamespaces: { site: { loader: { http: { origin: %q, default-ttl: 10m } } } }\n", route, b.origin))
}

// rate returns a function that measures one round. A %d in the path becomes the round's number.
func (b *routeBench) rate(s *harness.Server, path, script string) func(round int) float64 {
	return func(round int) float64 {
		load := harness.Wrk{Connections: routeConnections, Seconds: 1, Script: script}
		result := load.Run(b.T, "http://"+s.Proxy+strings.Replace(path, "%d", fmt.Sprint(round), 1))
		if result.Errors > 0 {
			b.Fatalf("%d requests for %s failed", result.Errors, path)
		}
		return result.Rate
	}
}

func (b *routeBench) compare(name string, target float64, ours, peer func(round int) float64) {
	ratios := make([]float64, routeRounds)
	for n := range ratios {
		ratios[n] = ours(n) / peer(n)
	}
	slices.Sort(ratios)
	median := ratios[routeRounds/2]
	b.table.Target(name, fmt.Sprintf("%.2f × (%.2f to %.2f)", median, ratios[0], ratios[routeRounds-1]), fmt.Sprintf("≥ %v ×", target), median >= target)
}
