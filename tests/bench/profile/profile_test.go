//go:build linux

// Package profile writes the CPU profile that the compiler uses to optimize cocache-run. It takes
// about a minute and needs wrk, h2load, redis-server, redis-benchmark and clang:
//
//	./tests/run profile
package profile

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	pprof "github.com/google/pprof/profile"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/prereq"
)

var (
	write  = flag.String("write", "", "run the workloads, and write their profile to this file")
	binary = flag.String("binary", "", "cocache-run to profile (default: build the checkout)")
)

const (
	seconds = 60 // of the whole profile

	// distinctKeys is a wrk script that appends a number to the path: a new one each time, or one of 2,000.
	distinctKeys = `local n = os.time() * 1000000; function request() n = n + 1; return wrk.format(nil, wrk.path .. n) end`
	someKeys     = `function request() return wrk.format(nil, wrk.path .. math.random(2000)) end`
)

// TestProfile gives each workload the same time, so that the compiler favors none.
func TestProfile(t *testing.T) {
	prereq.OptIn(t, *write != "", "-write FILE")
	if *binary == "" {
		*binary = harness.Build(t)
	}
	document := harness.Document("", 1<<10)
	o := harness.StartOrigin(t, 0, func(string) string { return document })
	site := harness.NewSite(1<<10).Start(t, 0)
	// A profile does not cover worker processes, so one script runs inside the service.
	trusted := fmt.Sprintf(`js: { isolation: trusted, inline: 'export async function load(key) { return (await fetch("%s/" + key)).json() }' }`, o.URL())
	s := harness.StartAllListeners(t, *binary, redistest.Start(t).Addr, "routes: [{ path: /, namespace: site }]\nnamespaces:\n"+
		fmt.Sprintf("  site: { loader: { http: { origin: %q } } }\n  uncached: { local: { max-entries: 10 }, loader: { http: { origin: %q } } }\n", site.URL(), o.URL())+
		harness.Namespace("js", harness.JSLoader(o, "fetch"), o)+harness.Namespace("trusted", trusted, o)+harness.Namespace("wasm", harness.CLoader(t, o), o))

	keys := func(namespace string) string { return s.URL(harness.KeyPath(namespace, "%2F")) }
	wrk := func(url, script string) func() {
		return func() {
			if run := (harness.Wrk{Connections: 32, Seconds: 1, Script: script}).Run(t, url); run.Successes == 0 || run.Errors > 0 {
				t.Fatalf("%s: %+v", url, run)
			}
		}
	}
	pages, newPages := harness.NumberedRequests("math.random(2000)"), harness.NumberedRequests("os.time() % 1000 * 1000000 + count")
	workloads := []func(){
		wrk(keys("js"), someKeys),        // hits on the key API
		wrk("http://"+s.Proxy, pages),    // hits through a route
		wrk(keys("uncached"), someKeys),  // hits in Redis
		wrk("http://"+s.Proxy, newPages), // misses of the http loader
		func() {
			harness.H2load{Connections: 16, Streams: 8, Seconds: 1}.Run(t, "http://"+s.Proxy+harness.SitePath+"1")
		},
		wrk(keys("js"), distinctKeys),                        // misses in a worker
		wrk(keys("trusted"), distinctKeys),                   // the interpreter
		wrk(keys("wasm"), distinctKeys),                      // misses in Wasm
		wrk(keys("wasm"), `wrk.method = "DELETE";`+someKeys), // invalidations
		func() { harness.RedisBenchmark{Pipeline: 16, Requests: 400_000}.Run(t, s.RESP, "GET", "js:/1") },
	}

	var profile string
	done := make(chan error, 1)
	go func() {
		var err error
		profile, err = harness.Get(fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", s.Admin, seconds), "")
		done <- err
	}()
	for i := 0; len(done) == 0; i++ {
		workloads[i%len(workloads)]()
	}
	harness.Check(t, <-done)
	harness.Check(t, os.WriteFile(*write, withoutDirectories(t, profile), 0o644))
}

// withoutDirectories removes this machine's paths from the names of the executable, its libraries and its sources.
func withoutDirectories(t *testing.T, profile string) []byte {
	parsed, err := pprof.ParseData([]byte(profile))
	harness.Check(t, err)
	for _, mapping := range parsed.Mapping {
		mapping.File = filepath.Base(mapping.File)
	}
	for _, function := range parsed.Function {
		function.Filename = filepath.Base(function.Filename)
	}
	var out bytes.Buffer
	harness.Check(t, parsed.Write(&out))
	return out.Bytes()
}
