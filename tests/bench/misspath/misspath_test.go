//go:build linux

// Package misspath compares the misses of JS and Wasm loaders with Varnish, nginx and the first
// release. It takes about three minutes and needs varnishd, nginx, wrk, redis-server and clang:
//
//	go test -C tests/bench ./misspath -v -results RESULTS.md
//
// A missed target is marked in the table and does not fail the test.
package misspath

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/prereq"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/released"
)

// document is the JSON that the origin returns for every key.
var document = harness.Document("", 1<<10)

// distinctKeys makes wrk request a new key every time.
const distinctKeys = `
local count = 0
function request()
  count = count + 1
  return wrk.format(nil, wrk.path .. count)
end`

var (
	results = flag.String("results", "", "run the benchmarks and write the table to this file")
	seconds = flag.Int("seconds", 10, "duration of each wrk run")
	binary  = flag.String("binary", "", "measure this cocache-run instead of building one")
)

type suite struct {
	binary string
	table  harness.Table
}

func TestMissPath(t *testing.T) {
	prereq.OptIn(t, *results != "", "-results FILE")
	s := &suite{binary: *binary}
	if s.binary == "" {
		s.binary = harness.Build(t)
	}
	t.Run("slow-origin", s.slowOrigin)
	t.Run("instant-origin", s.instantOrigin)
	t.Run("startup", s.startup)
	t.Run("pooled", s.pooled)
	page := fmt.Sprintf("# Miss path\n\n`go test -C tests/bench ./misspath -v -results RESULTS.md` with %s on %d %s CPUs, which the cache shares\n"+
		"with wrk, the origin and Redis. Each wrk run takes %d s. CPU time and memory (proportional set size at the end of the run)\n"+
		"cover the cache and its child processes, but not Redis.\n\n%s",
		runtime.Version(), runtime.NumCPU(), runtime.GOARCH, *seconds, &s.table)
	t.Log("\n" + page)
	harness.Check(t, os.WriteFile(*results, []byte(page), 0o644))
}

// throughput is the result of one wrk run.
type throughput struct {
	rate       float64
	errors     int64
	cpuPerMiss time.Duration
	mebibytes  float64
}

func (r throughput) String() string {
	return fmt.Sprintf("%.0f/s, %d errors, %.0f MiB, %d µs CPU per miss", r.rate, r.errors, r.mebibytes, r.cpuPerMiss.Microseconds())
}

func (r throughput) versus(varnish throughput) string {
	return fmt.Sprintf("%.2f × Varnish: %v", r.rate/varnish.rate, r)
}

func startOrigin(t *testing.T, delay time.Duration) *harness.Origin {
	return harness.StartOrigin(t, delay, func(string) string { return document })
}

// startCocache serves the namespaces with default settings and a Redis server of its own.
func startCocache(t *testing.T, binary, namespaces string) *harness.Server {
	return harness.StartCocache(t, binary, redistest.Start(t).Addr, "namespaces:\n"+namespaces)
}

// timeRead reads a key, checks its value and returns the latency.
func timeRead(t *testing.T, cache *harness.Server, namespace, key, want string) time.Duration {
	t.Helper()
	began := time.Now()
	if got, err := harness.Get(cache.URL(harness.KeyPath(namespace, key)), ""); err != nil || got != want {
		t.Fatalf("read %s/%s = %q, %v; want %q", namespace, key, got, err, want)
	}
	return time.Since(began)
}

// measureMisses requests distinct keys with wrk, and then stops the server.
func measureMisses(t *testing.T, cache *harness.Server, o *harness.Origin, connections int) throughput {
	defer cache.Stop()
	timeRead(t, cache, "bench", "first", document)
	o.Requests.Store(0)
	before := cache.Usage()
	run := harness.Wrk{Connections: connections, Seconds: *seconds, Script: distinctKeys}.Run(t, cache.URL(harness.KeyPath("bench", "k")))
	after := cache.Usage()
	if run.Successes == 0 || o.Requests.Load() < run.Successes {
		t.Fatalf("%d successful responses for %d origin requests; each must be a miss", run.Successes, o.Requests.Load())
	}
	return throughput{run.Rate, run.Errors, (after.CPU - before.CPU) / time.Duration(run.Successes), after.Mebibytes}
}

func (s *suite) measurePeers(t *testing.T, workload string, o *harness.Origin, connections int) (varnish throughput) {
	varnish = measureMisses(t, harness.StartVarnish(t, o, ""), o, connections)
	s.table.Reference(workload+"Varnish", varnish)
	s.table.Reference(workload+"nginx", measureMisses(t, harness.StartNginx(t, o, ""), o, connections))
	return varnish
}

func (s *suite) measureLoader(t *testing.T, engine string, o *harness.Origin, connections int) throughput {
	return measureMisses(t, startCocache(t, s.binary, harness.Namespace("bench", engine, o)), o, connections)
}

func (s *suite) slowOrigin(t *testing.T) {
	const workload = "50 ms origin, 200 connections: "
	o := startOrigin(t, 50*time.Millisecond)
	varnish := s.measurePeers(t, workload, o, 200)
	for _, loader := range []struct{ name, engine string }{{"JS", harness.JSLoader(o, "ctx.fetch")}, {"Wasm (C)", harness.CLoader(t, o)}} {
		r := s.measureLoader(t, loader.engine, o, 200)
		s.table.Target(workload+loader.name, r.versus(varnish), "≥ 0.8 × Varnish, no errors, < 300 MiB", r.rate >= 0.8*varnish.rate && r.errors == 0 && r.mebibytes < 300)
	}
}

func (s *suite) instantOrigin(t *testing.T) {
	const workload = "instant origin, 32 connections: "
	o := startOrigin(t, 0)
	varnish := s.measurePeers(t, workload, o, 32)
	for _, fetch := range []string{"ctx.fetch", "fetch"} {
		r := s.measureLoader(t, harness.JSLoader(o, fetch), o, 32)
		s.table.Target(workload+"JS with `"+fetch+"`", r.versus(varnish), "≥ 0.5 × Varnish", r.rate >= 0.5*varnish.rate)
	}
	returned := s.measureLoader(t, fmt.Sprintf(`js: { inline: 'export const load = (key) => fetch("%s/" + key)' }`, o.URL()), o, 32)
	s.table.Target(workload+"JS that returns `fetch`'s response", returned.versus(varnish), "≥ 0.65 × Varnish", returned.rate >= 0.65*varnish.rate)
	// These isolate the cost of a new runtime per call, of the worker process, and of JavaScript.
	pooled := strings.Replace(harness.JSLoader(o, "fetch"), "{", "{ state: pooled,", 1)
	s.table.Reference(workload+"JS with pooled state", s.measureLoader(t, pooled, o, 32).versus(varnish))
	trusted := strings.Replace(harness.JSLoader(o, "fetch"), "{", "{ isolation: trusted,", 1)
	s.table.Reference(workload+"JS without a worker (`isolation: trusted`)", s.measureLoader(t, trusted, o, 32).versus(varnish))
	s.table.Reference(workload+"Wasm (C)", s.measureLoader(t, harness.CLoader(t, o), o, 32).versus(varnish))
}

// tenants returns n namespaces, each with a different script that returns its number.
func tenants(n int) string {
	var config strings.Builder
	for i := range n {
		fmt.Fprintf(&config, "  t%d: { type: cache, loader: { js: { inline: 'export default { async load() { return %[1]d } }' } } }\n", i)
	}
	return config.String()
}

func (s *suite) startup(t *testing.T) {
	measure := func(binary string) float64 {
		cache := startCocache(t, binary, tenants(2000))
		defer cache.Stop()
		timeRead(t, cache, "t1999", "k", "1999")
		return cache.Startup.Seconds()
	}
	current, old := measure(s.binary), measure(released.First().Binary(t))
	s.table.Target("2,000 JS tenants: time until ready", fmt.Sprintf("%.2f × release 0.1.0: %.1f s against %.1f s", current/old, current, old), "≤ 0.2 ×", current <= old/5)
}

// largeBundle generates a script that defines many classes and a large table at its top level.
func largeBundle() string {
	var script strings.Builder
	script.WriteString("const table = Array.from({ length: 50000 }, (_, i) => i * i), schemas = []\n")
	for i := range 4000 {
		fmt.Fprintf(&script, "schemas.push(new (class Schema%d { constructor(name) { this.name = name } "+
			"parse(value) { if (value > %[1]d) throw new RangeError(this.name); return value } })('field%[1]d'))\n", i)
	}
	return script.String() + "export const load = () => table[7]\n"
}

func (s *suite) pooled(t *testing.T) {
	bundle := largeBundle()
	measure := func(state string, loads int) time.Duration {
		cache := startCocache(t, s.binary, fmt.Sprintf("  bench: { loader: { js: { file: %q, state: %s } } }\n", harness.WriteFile(t, "bundle.js", bundle), state))
		defer cache.Stop()
		latencies := make([]time.Duration, loads)
		for i := range latencies {
			latencies[i] = timeRead(t, cache, "bench", strconv.Itoa(i), "49")
		}
		return median(latencies)
	}
	workload := fmt.Sprintf("generated %d KiB script, empty `load`, whole HTTP miss (median): ", len(bundle)>>10)
	s.table.Reference(workload+"fresh state", measure("fresh", 21))
	pooled := measure("pooled", 1001)
	s.table.Target(workload+"pooled state", pooled, "< 1 ms", pooled < time.Millisecond)
}

func median(samples []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(samples))[len(samples)/2].Round(10 * time.Microsecond)
}
