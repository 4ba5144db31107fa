//go:build linux

// Package workerd compares cocache's CPU time with that of workerd, the runtime of Cloudflare Workers:
// for the whole job of a cache, and for loaders alone. It needs wrk, redis-server, Varnish, nginx, Rust
// and serde's derive feature:
//
//	npm ci --prefix tests/bench/workerd
//	go test -C tests/bench ./workerd -v -timeout 20m -run TestWholeJob -job-results JOB.md
//	go test -C tests/bench ./workerd -v -timeout 20m -results RESULTS.md
//
// A missed target is marked in the printed table and does not fail the test.
package workerd

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	results = flag.String("results", "", "run the benchmarks and write the tables to this file")
	rounds  = flag.Int("rounds", 5, "runs of one second for each side")
	binary  = flag.String("binary", "", "measure this cocache-run instead of building one")
)

// The sides that are compared with workerd.
const (
	rust    = "Rust"
	structs = "Rust with structs"
	pooled  = "JavaScript, pooled state"
	fresh   = "JavaScript, fresh state"
	golang  = "Go"
)

// workloads have a target for some of their sides, and 0 for the others.
var workloads = []struct {
	name    string
	targets map[string]float64
}{
	{"pass", map[string]float64{rust: 0, pooled: 0, fresh: 0, golang: 0}},
	{"five", map[string]float64{pooled: 0, fresh: 0}},
	{"jwt", map[string]float64{pooled: 2.5, fresh: 0}},
	{"json", map[string]float64{rust: 4.5, structs: 0, pooled: 5, fresh: 0, golang: 0}},
	{"markdown", map[string]float64{pooled: 25, fresh: 45}},
}

type suite struct {
	binary, workerd string
	origin          *harness.Origin
	modules         map[string]string // files, by side
	table           harness.Table
}

// newSuite finds workerd and Rust, and builds cocache-run.
func newSuite(t *testing.T) *suite {
	programs, _ := filepath.Glob(prereq.NodeModules(t, ".") + "/@cloudflare/workerd-*/bin/workerd") // the pattern is valid
	if len(programs) != 1 {
		t.Fatalf("found the workerd programs %q", programs)
	}
	s := &suite{binary: *binary, workerd: programs[0]}
	if s.binary == "" {
		s.binary = harness.Build(t)
	}
	prereq.Rust(t)
	if dir := os.Getenv("COCACHE_TEST_CURRENT_RUST"); dir != "" { // Debian's compiler makes slower modules
		t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
		t.Setenv("CARGO_BUILD_TARGET", "wasm32-unknown-unknown") // it has no library for WASI
	}
	return s
}

// heading returns the start of a report: its command, the versions, and the method from a file of testdata.
func (s *suite) heading(t *testing.T, title, flags, method string) string {
	versions := servicetest.Shell{}.Run(t, "sh", "-c", `"$0" --version; rustc --version | cut -d ' ' -f 1,2`, s.workerd)
	return fmt.Sprintf("# %s\n\n`go test -C tests/bench ./workerd -v -timeout 20m %s` with %s, %s on %d %s CPUs.\n\n%s",
		title, flags, strings.Join(strings.Split(strings.TrimSpace(versions), "\n"), ", "), runtime.Version(), runtime.NumCPU(), runtime.GOARCH,
		strings.ReplaceAll(servicetest.ReadFile(t, "testdata/"+method), "ROUNDS", fmt.Sprint(*rounds)))
}

func TestBesideWorkerd(t *testing.T) {
	prereq.OptIn(t, *results != "", "-results FILE")
	s := newSuite(t)
	s.origin = startOrigin(t)
	s.modules = map[string]string{
		rust:    s.buildModule(t, "rust", "loader.rs", "cp $SOURCE loader.rs"),
		structs: s.buildModule(t, "rust", "structs.rs", `cp $SOURCE loader.rs; sed -i '/^serde_json/a serde = { version = "1", features = ["derive"] }' Cargo.toml`),
		golang:  s.buildModule(t, "go", "main.go.txt", "cp $SOURCE main.go"),
	}
	for _, w := range workloads {
		t.Run(w.name, func(t *testing.T) { s.compare(t, w.name, w.targets) })
	}
	t.Run("opening", s.opening)
	page := s.heading(t, "Loaders beside workerd", "-results RESULTS.md", "method.md") + "\n" + s.table.Measurements()
	t.Logf("\n%s", &s.table)
	harness.Check(t, os.WriteFile(*results, []byte(page), 0o644))
}

// buildModule builds a template after a command has put a file of testdata into it.
func (s *suite) buildModule(t *testing.T, template, source, prepare string) string {
	source, err := filepath.Abs("testdata/" + source)
	harness.Check(t, err)
	shell := servicetest.Shell{Dir: t.TempDir(), Env: []string{"SOURCE=" + source, "CARGO_NET_OFFLINE=true"}}
	shell.Run(t, "sh", "-ec", `"$0" loader new bench --template $1; cd bench; `+prepare+`; ./build.sh`, s.binary, template)
	return shell.Dir + "/bench/loader.wasm"
}

// bundle returns a script that both runtimes can run.
func (s *suite) bundle(t *testing.T, workload string) string {
	source, err := filepath.Abs("testdata/" + workload + ".js")
	harness.Check(t, err)
	return s.build(t, fmt.Sprintf(`import { work } from %q
		export default { load: async (key, ctx) => ctx.bytes(await work(%q)), fetch: async () => new Response(await work(%[2]q)) }`, source, s.origin.URL()))
}

// build bundles a module, and returns the bundle's path.
func (s *suite) build(t *testing.T, source string) string {
	entry := harness.WriteFile(t, "entry.js", source)
	servicetest.Shell{}.Run(t, s.binary, "loader", "build", entry)
	return filepath.Dir(entry) + "/entry.bundle.js"
}

func (s *suite) namespace(name, engine, workload string) string {
	loader := fmt.Sprintf("%s, settings: { origin: %q, work: %s }", engine, s.origin.URL(), workload)
	return strings.Replace(harness.Namespace(name, loader, s.origin), "type: cache", "codec: raw", 1)
}

func (s *suite) compare(t *testing.T, workload string, targets map[string]float64) {
	script := s.bundle(t, workload)
	engines := map[string]string{pooled: fmt.Sprintf("js: { file: %q, state: pooled }", script), fresh: fmt.Sprintf("js: { file: %q }", script)}
	for side, file := range s.modules {
		engines[side] = fmt.Sprintf("wasm: { file: %q }", file)
	}
	sides := slices.DeleteFunc([]string{rust, structs, golang, pooled, fresh}, func(side string) bool { _, ok := targets[side]; return !ok })
	peer := harness.StartWorkerd(t, s.workerd, script)
	want, err := harness.Get(peer.URL("/"), "")
	harness.Check(t, err)
	servers := map[string]*harness.Server{}
	for _, side := range sides {
		servers[side] = harness.StartCocache(t, s.binary, redistest.Start(t).Addr, "namespaces:\n"+s.namespace("bench", engines[side], workload))
		if got, err := harness.Get(servers[side].URL(harness.KeyPath("bench", "first")), ""); got != want {
			t.Fatalf("%s returns %.300q, %v; want %.300q", side, got, err, want)
		}
	}
	var times []float64
	ratios := map[string][]float64{}
	for round := range 1 + *rounds { // the first warms up
		times = append(times, cpuPerLoad(t, peer, round))
		for _, side := range sides {
			ratios[side] = append(ratios[side], cpuPerLoad(t, servers[side], round)/times[round])
		}
	}
	s.table.Reference(workload+": workerd", fmt.Sprintf("%.2f ms", 1000*harness.Median(times[1:])))
	for _, side := range sides {
		ratio := harness.Median(ratios[side][1:])
		result := fmt.Sprintf("%.1f × (%.1f to %.1f)", ratio, slices.Min(ratios[side][1:]), slices.Max(ratios[side][1:]))
		if target := targets[side]; target > 0 {
			s.table.Target(workload+": "+side, result, fmt.Sprintf("≤ %g ×", target), ratio <= target)
		} else {
			s.table.Reference(workload+": "+side, result)
		}
	}
}

const newKeys = `
local count = 0
function request()
  count = count + 1
  return wrk.format(nil, wrk.path .. count)
end`

// cpuPerLoad returns seconds.
func cpuPerLoad(t *testing.T, server *harness.Server, round int) float64 {
	before := server.Usage().CPU
	run := harness.Wrk{Connections: 4, Seconds: 1, Script: newKeys}.Run(t, server.URL(harness.KeyPath("bench", fmt.Sprint(round, "-"))))
	if run.Errors > 0 || run.Successes == 0 {
		t.Fatalf("%d errors and %d successes", run.Errors, run.Successes)
	}
	took := server.Usage().CPU - before
	time.Sleep(100 * time.Millisecond) // the unfinished loads must not slow the next side
	return took.Seconds() / float64(run.Successes)
}

// opening measures what one more tenant costs at a start, if its module has been compiled before.
func (s *suite) opening(t *testing.T) {
	const more = 4
	module := servicetest.ReadFile(t, s.modules[golang])
	var namespaces []string
	for i := range 1 + more { // each module has another text in its data
		own := strings.ReplaceAll(module, "/products", fmt.Sprint("/product", i))
		namespaces = append(namespaces, s.namespace(fmt.Sprint("t", i), fmt.Sprintf("wasm: { file: %q }", harness.WriteFile(t, "loader.wasm", own)), "pass"))
	}
	start := func(tenants int) time.Duration {
		server := harness.StartCocache(t, s.binary, redistest.Start(t).Addr, "namespaces:\n"+strings.Join(namespaces[:tenants], ""))
		defer server.Stop()
		for i := range tenants {
			_, err := harness.Get(server.URL(harness.KeyPath(fmt.Sprint("t", i), "k")), "")
			harness.Check(t, err)
		}
		return server.Usage().CPU
	}
	t.Setenv("CACHE_DIRECTORY", t.TempDir())
	var costs []float64
	for range 1 + *rounds { // the first compiles
		costs = append(costs, (start(1+more)-start(1)).Seconds()*1000/more)
	}
	workload := fmt.Sprintf("One more tenant's compiled Go module of %.1f MB: start and first load", float64(len(module))/1e6)
	s.table.Reference(workload, fmt.Sprintf("%.0f ms", harness.Median(costs[1:])))
}
