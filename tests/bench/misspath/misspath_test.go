//go:build linux

// Package misspath compares cache misses through cocache-run with Varnish, nginx and the last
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
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/prereq"
	"github.com/cocache/cocache/tests/released"
)

const repository = "../../.."

var (
	results = flag.String("results", "", "run the benchmarks and write the table to this file")
	seconds = flag.Int("seconds", 10, "duration of each wrk run")
)

type suite struct {
	binary string
	table  strings.Builder
}

func TestMissPath(t *testing.T) {
	if *results == "" {
		t.Skip("pass -results FILE to run these benchmarks")
	}
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin")
	s := &suite{binary: filepath.Join(t.TempDir(), "cocache-run")}
	output(t, "go", "build", "-C", repository, "-buildvcs=false", "-o", s.binary, "./cmd/cocache-run")
	t.Run("slow-origin", s.slowOrigin)
	t.Run("instant-origin", s.instantOrigin)
	t.Run("density", s.density)
	t.Run("startup", s.startup)
	t.Run("pooled", s.pooled)
	page := fmt.Sprintf("# Miss path\n\n`go test -C tests/bench ./misspath -v -results RESULTS.md` with %s on %d %s CPUs, which the cache shares\n"+
		"with wrk, the origin and Redis. Each wrk run takes %d s. CPU time and memory (proportional set size at the end of the run)\n"+
		"cover the cache and its child processes, but not Redis.\n\n| workload | result | target | met |\n|---|---|---|---|\n%s",
		runtime.Version(), runtime.NumCPU(), runtime.GOARCH, *seconds, &s.table)
	t.Log("\n" + page)
	check(t, os.WriteFile(*results, []byte(page), 0o644))
}

func (s *suite) reference(workload string, result any) {
	fmt.Fprintf(&s.table, "| %s | %v | | |\n", workload, result)
}

func (s *suite) target(workload string, result any, target string, met bool) {
	verdict := "**no**"
	if met {
		verdict = "yes"
	}
	fmt.Fprintf(&s.table, "| %s | %v | %s | %s |\n", workload, result, target, verdict)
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

// measureMisses requests distinct keys with wrk, and then stops the server.
func measureMisses(t *testing.T, cache *server, o *origin, connections int) throughput {
	defer cache.stop()
	cache.timeRead(t, "bench", "first", document)
	o.requests.Store(0)
	before := cache.usage()
	out := output(t, prereq.Program(t, "wrk", "install the package wrk"), "-t1", "-c"+strconv.Itoa(connections),
		"-d"+strconv.Itoa(*seconds), "-s", "testdata/misses.lua", cache.keyURL("bench", "k"))
	after := cache.usage()
	var responses, failed, socketErrors, microseconds int64
	_, summary, _ := strings.Cut(out, "summary ")
	_, err := fmt.Sscan(summary, &responses, &failed, &socketErrors, &microseconds)
	check(t, err)
	misses := responses - failed
	if misses == 0 || o.requests.Load() < misses {
		t.Fatalf("%d successful responses for %d origin requests; each must be a miss", misses, o.requests.Load())
	}
	return throughput{1e6 * float64(misses) / float64(microseconds), failed + socketErrors, (after.cpu - before.cpu) / time.Duration(misses), after.mebibytes}
}

func (s *suite) measurePeers(t *testing.T, workload string, o *origin, connections int) (varnish throughput) {
	varnish = measureMisses(t, startVarnish(t, o), o, connections)
	s.reference(workload+"Varnish", varnish)
	s.reference(workload+"nginx", measureMisses(t, startNginx(t, o), o, connections))
	return varnish
}

func (s *suite) measureLoader(t *testing.T, engine string, o *origin, connections int) throughput {
	namespace := fmt.Sprintf("  bench: { type: cache, loader: { %s, allow: { http: [%q], networks: [127.0.0.0/8] } } }\n", engine, o.url)
	return measureMisses(t, startCocache(t, s.binary, namespace), o, connections)
}

func jsLoader(o *origin, fetch string) string {
	return fmt.Sprintf(`js: { inline: 'export async function load(key, ctx) { return (await %s("%s/" + key)).json() }' }`, fetch, o.url)
}

func cLoader(t *testing.T, o *origin) string {
	module := filepath.Join(t.TempDir(), "fetch.wasm")
	prereq.Program(t, "wasm-ld", "install the package lld")
	output(t, prereq.Program(t, "clang", "install the package clang"), "--target=wasm32", "-nostdlib", "-ffreestanding", "-O2", "-mbulk-memory",
		"-Wl,--no-entry", "-I"+repository+"/sdk/c", "-DORIGIN="+strconv.Quote(o.url), "-o", module, "testdata/fetch.c")
	return fmt.Sprintf("wasm: { file: %q }", module)
}

func (s *suite) slowOrigin(t *testing.T) {
	const workload = "50 ms origin, 200 connections: "
	o := startOrigin(t, 50*time.Millisecond)
	varnish := s.measurePeers(t, workload, o, 200)
	for _, loader := range []struct{ name, engine string }{{"JS", jsLoader(o, "ctx.fetch")}, {"Wasm (C)", cLoader(t, o)}} {
		r := s.measureLoader(t, loader.engine, o, 200)
		s.target(workload+loader.name, r.versus(varnish), "≥ 0.8 × Varnish, no errors, < 300 MiB", r.rate >= 0.8*varnish.rate && r.errors == 0 && r.mebibytes < 300)
	}
}

func (s *suite) instantOrigin(t *testing.T) {
	const workload = "instant origin, 32 connections: "
	o := startOrigin(t, 0)
	varnish := s.measurePeers(t, workload, o, 32)
	for _, fetch := range []string{"ctx.fetch", "fetch"} {
		r := s.measureLoader(t, jsLoader(o, fetch), o, 32)
		s.target(workload+"JS with `"+fetch+"`", r.versus(varnish), "≥ 0.5 × Varnish", r.rate >= 0.5*varnish.rate)
	}
	// These isolate the cost of a new runtime per call, and of JavaScript and its worker.
	pooled := strings.Replace(jsLoader(o, "fetch"), "{", "{ state: pooled,", 1)
	s.reference(workload+"JS with pooled state", s.measureLoader(t, pooled, o, 32).versus(varnish))
	s.reference(workload+"Wasm (C)", s.measureLoader(t, cLoader(t, o), o, 32).versus(varnish))
}

// tenants returns n namespaces, each with a different script that returns its number.
func tenants(n int) string {
	var config strings.Builder
	for i := range n {
		fmt.Fprintf(&config, "  t%d: { type: cache, loader: { js: { inline: 'export default { async load() { return %[1]d } }' } } }\n", i)
	}
	return config.String()
}

func (s *suite) density(t *testing.T) {
	const count, idleSamples = 200, 15
	cache := startCocache(t, s.binary, tenants(count))
	var latencies []time.Duration
	for i := range count {
		if i < idleSamples {
			time.Sleep(300 * time.Millisecond)
		}
		latencies = append(latencies, cache.timeRead(t, "t"+strconv.Itoa(i), "k", strconv.Itoa(i)))
	}
	u, idle := cache.usage(), median(latencies[:idleSamples])
	s.target("200 JS tenants used once each", fmt.Sprintf("%.0f MiB, %d processes", u.mebibytes, u.processes), "≤ 600 MiB", u.mebibytes <= 600)
	s.target("a tenant's first load on an idle service (median)", idle, "≤ 10 ms", idle <= 10*time.Millisecond)
	s.reference("first loads back to back (median)", median(latencies[idleSamples:]))
}

func (s *suite) startup(t *testing.T) {
	measure := func(binary string) float64 {
		cache := startCocache(t, binary, tenants(2000))
		defer cache.stop()
		cache.timeRead(t, "t1999", "k", "1999")
		return cache.startup.Seconds()
	}
	current, old := measure(s.binary), measure(released.Binary(t))
	s.target("2,000 JS tenants: time until ready", fmt.Sprintf("%.2f × the last release: %.1f s against %.1f s", current/old, current, old), "≤ 0.2 ×", current <= old/5)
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
		cache := startCocache(t, s.binary, fmt.Sprintf("  bench: { loader: { js: { file: %q, state: %s } } }\n", writeFile(t, "bundle.js", bundle), state))
		defer cache.stop()
		latencies := make([]time.Duration, loads)
		for i := range latencies {
			latencies[i] = cache.timeRead(t, "bench", strconv.Itoa(i), "49")
		}
		return median(latencies)
	}
	workload := fmt.Sprintf("generated %d KiB script, empty `load`, whole HTTP miss (median): ", len(bundle)>>10)
	s.reference(workload+"fresh state", measure("fresh", 21))
	pooled := measure("pooled", 1001)
	s.target(workload+"pooled state", pooled, "< 1 ms", pooled < time.Millisecond)
}

func median(samples []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(samples))[len(samples)/2].Round(10 * time.Microsecond)
}
