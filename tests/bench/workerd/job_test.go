//go:build linux

package workerd

import (
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
)

var jobResults = flag.String("job-results", "", "time the whole job of a cache with a loader, and write the report to this file")

// The sides of the whole job.
const (
	handler      = "fetch handler"
	loadFunction = "`load` function"
	rustModule   = "Rust module"
	withMap      = "workerd with a `Map`"
	withVarnish  = "Varnish and workerd"
)

const hotKeys = 1000

// traffic is one row of the whole job.
type traffic struct {
	size        int // of the origin's body
	missPercent int
	connections int
}

// comparison names one ratio.
type comparison struct {
	traffic
	ours, peer string
}

// jobTargets are the ratios to reach.
var jobTargets = map[comparison]float64{
	{traffic{1 << 10, 0, 32}, handler, withMap}:            3.4,
	{traffic{1 << 10, 1, 32}, handler, withMap}:            2,
	{traffic{1 << 10, 5, 32}, handler, withMap}:            1,
	{traffic{1 << 10, 100, 32}, handler, withMap}:          0.3,
	{traffic{1 << 10, 100, 32}, rustModule, withVarnish}:   2.5,
	{traffic{1 << 10, 100, 32}, loadFunction, withVarnish}: 1.2,
	{traffic{4_000_000, 100, 2}, rustModule, withVarnish}:  0.45,
}

// job collects the report of TestWholeJob.
type job struct {
	*suite
	module string
	report strings.Builder
	rounds int // so far, which keeps new keys apart
}

// TestWholeJob compares cocache with what a team would run instead, on the same loader and traffic.
func TestWholeJob(t *testing.T) {
	prereq.OptIn(t, *jobResults != "", "-job-results FILE")
	j := &job{suite: newSuite(t)}
	j.module = j.buildModule(t, "rust", "job.rs", "cp $SOURCE loader.rs")
	for _, connections := range []int{32, 2} {
		t.Run(fmt.Sprint(connections, " connections"), func(t *testing.T) { j.smallValues(t, connections) })
	}
	t.Run("large values", j.largeValues)
	t.Run("commands", j.commands)
	t.Run("one URL", j.oneURL)
	t.Logf("\n%s", &j.table)
	page := j.heading(t, "The whole job", "-run TestWholeJob -job-results JOB.md", "job-method.md") + j.report.String()
	harness.Check(t, os.WriteFile(*jobResults, []byte(page), 0o644))
}

// side is a cache with its loader.
type side struct {
	name      string
	address   string
	processes []*harness.Server
}

func (s side) url(key string) string { return "http://" + s.address + harness.KeyPath("bench", key) }

func (s side) cpu() (total time.Duration) {
	for _, process := range s.processes {
		total += process.Usage().CPU
	}
	return total
}

// script bundles a module whose default export is the expression, in which work has the functions of job.js.
func (j *job) script(t *testing.T, work, exported string) string {
	source, err := filepath.Abs("testdata/job.js")
	harness.Check(t, err)
	return j.build(t, fmt.Sprintf("import { %s, withMap } from %q\nconst work = %[1]s(%[3]q)\nexport default %s", work, source, j.origin.URL(), exported))
}

// startSides starts cocache with each kind of loader, and Varnish in front of workerd. fields are further fields of the namespace.
func (j *job) startSides(t *testing.T, work, fields string) []side {
	start := func(name, engine, routes string) side {
		redis := redistest.Start(t)
		loader := fmt.Sprintf("%s, settings: { origin: %q, work: %s }", engine, j.origin.URL(), work)
		namespace := strings.Replace(harness.Namespace("bench", loader, j.origin), "type: cache", fields, 1)
		server := harness.StartAllListeners(t, j.binary, redis.Addr, routes+"namespaces:\n"+namespace)
		address := server.Address
		if routes != "" {
			address = server.Proxy
		}
		return side{name, address, []*harness.Server{server, {PID: redis.PID()}}}
	}
	handlerScript := j.script(t, work, "{ fetch: work.fetch }")
	workerd := harness.StartWorkerd(t, j.workerd, handlerScript)
	varnish := harness.StartVarnish(t, workerd.AsOrigin(), "", "-s", "malloc,1G")
	return []side{
		start(handler, fmt.Sprintf("js: { file: %q }", handlerScript), "routes: [{ path: /, namespace: bench }]\n"),
		start(loadFunction, fmt.Sprintf("js: { file: %q }", j.script(t, work, "{ load: work.load }")), ""),
		start(rustModule, fmt.Sprintf("wasm: { file: %q }", j.module), ""),
		{withVarnish, varnish.Address, []*harness.Server{varnish, workerd}},
	}
}

// read reads a key on every side, which must all answer alike.
func read(t *testing.T, sides []side, key string) {
	var want string
	for i, s := range sides {
		got, err := harness.Get(s.url(key), "")
		harness.Check(t, err)
		if i == 0 {
			want = got
		} else if got != want {
			t.Fatalf("%s returns %.200q, but %s returns %.200q", s.name, got, sides[0].name, want)
		}
	}
}

func (j *job) smallValues(t *testing.T, connections int) {
	const size = 1 << 10
	document := harness.Document("", size)
	j.origin = harness.StartOrigin(t, 0, func(string) string { return document })
	workerd := harness.StartWorkerd(t, j.workerd, j.script(t, "wrap", "{ fetch: withMap(work.fetch) }"))
	sides := append(j.startSides(t, "wrap", "type: cache"), side{withMap, workerd.Address, []*harness.Server{workerd}})
	for key := range hotKeys {
		read(t, sides, fmt.Sprint("hot-", key))
	}
	peers := []string{withMap, withVarnish}
	j.beginTable(fmt.Sprint(connections, " connections"), "Misses", peers)
	for _, percent := range []int{0, 1, 5, 20, 100} {
		j.addRows(t, fmt.Sprint(percent, " %"), traffic{size, percent, connections}, sides, peers)
	}
}

func (j *job) largeValues(t *testing.T) {
	peers := []string{withVarnish}
	j.beginTable("Misses of large values, with 2 connections", "Size", peers)
	for _, value := range []struct {
		name string
		size int
	}{{"100 KB", 100_000}, {"4 MB", 4_000_000}} {
		t.Run(value.name, func(t *testing.T) {
			document := harness.Document("", value.size)
			j.origin = harness.StartOrigin(t, 0, func(string) string { return document })
			// A handler's response says how long it lives, so only the other loaders' entries can expire early.
			sides := slices.DeleteFunc(j.startSides(t, "relay", "ttl: 2s"), func(s side) bool { return s.name == handler })
			read(t, sides, "first")
			j.addRows(t, value.name, traffic{value.size, 100, 2}, sides, peers)
		})
	}
}

func (j *job) beginTable(title, firstColumn string, peers []string) {
	fmt.Fprintf(&j.report, "\n## %s\n\n| %s | Loader | cocache | %s |\n|%s\n", title, firstColumn, strings.Join(peers, " | "), strings.Repeat("---|", 3+len(peers)))
}

// addRows measures all sides, and reports each of cocache's beside the peers.
func (j *job) addRows(t *testing.T, label string, load traffic, sides []side, peers []string) {
	costs := inTurns(sides, func(s side) float64 { return j.cpuPerRequest(t, s, load) })
	for _, s := range sides {
		if slices.Contains(peers, s.name) {
			continue
		}
		fmt.Fprintf(&j.report, "| %s | %s | %.0f µs |", label, s.name, harness.Median(costs[s.name]))
		for _, peer := range peers {
			ratios := divide(costs[peer], costs[s.name])
			fmt.Fprintf(&j.report, " %s |", harness.Spread(ratios))
			if target, ok := jobTargets[comparison{load, s.name, peer}]; ok {
				j.target(fmt.Sprintf("%s, %s, beside %s", s.name, label, peer), ratios, target)
			}
		}
		j.report.WriteString("\n")
	}
}

func (j *job) target(name string, ratios []float64, target float64) {
	j.table.Target(name, harness.Spread(ratios), fmt.Sprintf("≥ %.3g ×", target), harness.Median(ratios) >= target)
}

// inTurns returns each side's figures by round. An earlier round warms the sides up.
func inTurns(sides []side, measure func(side) float64) map[string][]float64 {
	figures := map[string][]float64{}
	for round := range 1 + *rounds {
		for i := range sides {
			s := sides[(i+round)%len(sides)]
			if figure := measure(s); round > 0 {
				figures[s.name] = append(figures[s.name], figure)
			}
		}
	}
	return figures
}

func divide(dividends, divisors []float64) []float64 {
	quotients := make([]float64, len(dividends))
	for i := range quotients {
		quotients[i] = dividends[i] / divisors[i]
	}
	return quotients
}

// mixedKeys spreads the misses evenly among the hits.
const mixedKeys = `
local count, due = 0, 0
function request()
  count, due = count + 1, due + %d
  if due < 100 then return wrk.format(nil, wrk.path .. "hot-" .. math.random(0, %d)) end
  due = due - 100
  return wrk.format(nil, wrk.path .. "new-%d-" .. count)
end`

// cpuPerRequest returns microseconds.
func (j *job) cpuPerRequest(t *testing.T, s side, load traffic) float64 {
	j.rounds++
	j.origin.Requests.Store(0)
	before := s.cpu()
	wrk := harness.Wrk{Connections: load.connections, Seconds: 1, Script: fmt.Sprintf(mixedKeys, load.missPercent, hotKeys-1, j.rounds)}
	run := wrk.Run(t, s.url(""))
	time.Sleep(100 * time.Millisecond) // unfinished loads belong to this side's time
	took := s.cpu() - before
	if run.Errors > 0 || run.Successes == 0 {
		t.Fatalf("%s: %d errors and %d successes", s.name, run.Errors, run.Successes)
	}
	misses := j.origin.Requests.Load()
	expected := float64(run.Successes) * float64(load.missPercent) / 100
	if unanswered := load.connections + 1; math.Abs(float64(misses)-expected) > float64(unanswered) {
		t.Fatalf("%s: %d requests caused %d misses, want %d %%", s.name, run.Successes, misses, load.missPercent)
	}
	return float64(took.Microseconds()) / float64(run.Successes)
}

// oneURL compares the throughput of hits on one URL with that of nginx.
func (j *job) oneURL(t *testing.T) {
	site := harness.NewSite(1 << 10)
	origin := site.Start(t, 0)
	servers := map[string]*harness.Server{
		"cocache": harness.StartRoute(t, j.binary, redistest.Start(t).Addr, origin, nil),
		"nginx":   harness.StartNginx(t, origin, ""),
	}
	rates := inTurns([]side{{name: "cocache"}, {name: "nginx"}}, func(s side) float64 {
		site.Verify(t, servers[s.name], 0)
		run := harness.Wrk{Connections: 32, Seconds: 1, Script: harness.NumberedRequests("0")}.Run(t, servers[s.name].URL("/"))
		if run.Errors > 0 {
			t.Fatalf("%s: %d errors", s.name, run.Errors)
		}
		return run.Rate
	})
	ratios := divide(rates["cocache"], rates["nginx"])
	fmt.Fprintf(&j.report, "\n## One URL\n\nWith 32 connections, hits reach %s the throughput of a tuned nginx.\n", harness.Spread(ratios))
	j.table.Reference("Hits on one URL, beside nginx", harness.Spread(ratios))
}
