//go:build linux

// Package embedded compares the embedded store with that of release 0.5.0, and with Redis. It takes about
// five minutes and needs wrk, redis-server and clang:
//
//	go test -C tests/bench ./embedded -v -results RESULTS.md
//
// A missed target is marked in the printed table and does not fail the test.
package embedded

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
)

const (
	rounds      = 9
	idleKeys    = 20_000
	idleTime    = 30 * time.Second
	connections = 4
)

var (
	results = flag.String("results", "", "run the benchmarks and write the table to this file")
	binary  = flag.String("binary", "", "measure this cocache-run instead of building one")
)

type suite struct {
	release    string // its binary
	origin     *harness.Origin
	namespaces string
	table      harness.Table
	releases   harness.Table // comparisons with earlier releases, which are only printed
}

func TestEmbeddedStore(t *testing.T) {
	prereq.OptIn(t, *results != "", "-results FILE")
	if *binary == "" {
		*binary = harness.Build(t)
	}
	document := harness.Document("", 1<<10)
	s := &suite{release: released.Version("0.5.0").Binary(t)}
	s.origin = harness.StartOrigin(t, 0, func(string) string { return document })
	s.namespaces = "namespaces:\n" + harness.Namespace("bench", harness.CLoader(t, s.origin), s.origin)
	t.Run("misses", s.misses)
	t.Run("idle", s.idle)
	t.Run("expiry", s.expiry)
	page := fmt.Sprintf(`# The embedded store

`+"`go test -C tests/bench ./embedded -v -results RESULTS.md`"+` with %s on %d %s CPUs, which the service shares with wrk and the origin.
The settings are the defaults, and a loader in C fetches 1 KiB for each key. For misses, the services take turns in %d rounds of 1 s, with %d connections.
The idle service is measured for %v. For expiry, one client of a store in the benchmark's process reads a key every millisecond.

%s`, runtime.Version(), runtime.NumCPU(), runtime.GOARCH, rounds, connections, idleTime, s.table.Measurements())
	t.Logf("\n%s\n%s", &s.table, &s.releases)
	harness.Check(t, os.WriteFile(*results, []byte(page), 0o644))
}

func (s *suite) start(t *testing.T, binary, redis string) *harness.Server {
	return harness.StartAllListeners(t, binary, redis, s.namespaces)
}

// compare adds a row for a cost, which has a format such as "%.0f µs".
func compare(table *harness.Table, workload, format string, ours, theirs, target float64) {
	result := fmt.Sprintf("%.2f ×: "+format+" against "+format, ours/theirs, ours, theirs)
	table.Target(workload, result, fmt.Sprintf("≤ %v ×", target), ours <= target*theirs)
}

// addCost reports a cost of this build, and prints its ratio to the release's.
func (s *suite) addCost(workload, format string, ours, release, target float64) {
	s.table.Reference(workload, fmt.Sprintf(format, ours))
	compare(&s.releases, workload+", relative to release 0.5.0", format, ours, release, target)
}

func (s *suite) misses(t *testing.T) {
	redis := redistest.Start(t)
	ours := &harness.Misses{Server: s.start(t, *binary, harness.Embedded), Origin: s.origin}
	release := &harness.Misses{Server: s.start(t, s.release, harness.Embedded), Origin: s.origin}
	withRedis := &harness.Misses{Server: s.start(t, *binary, redis.Addr), Origin: s.origin}
	load := harness.Wrk{Connections: connections, Seconds: 1, Script: harness.DistinctKeys}
	for round := range rounds {
		for _, m := range []*harness.Misses{ours, release, withRedis} {
			m.Round(t, load, harness.KeyPath("bench", fmt.Sprintf("k%d-", round)))
			if m.Errors > 0 {
				t.Fatalf("%d requests failed", m.Errors)
			}
		}
	}
	microseconds := func(m *harness.Misses) float64 { return float64(m.CPUPerMiss().Microseconds()) }
	inRedis := float64((&harness.Server{PID: redis.PID()}).Usage().CPU.Microseconds()) / float64(withRedis.Successes)
	compare(&s.releases, "CPU time of a Wasm miss, relative to release 0.5.0", "%.0f µs", microseconds(ours), microseconds(release), 0.6)
	compare(&s.table, "CPU time of a Wasm miss, relative to this build and a redis-server together", "%.0f µs", microseconds(ours), microseconds(withRedis)+inRedis, 1)
}

func (s *suite) idle(t *testing.T) {
	ours, release := s.start(t, *binary, harness.Embedded), s.start(t, s.release, harness.Embedded)
	for key := range idleKeys {
		for _, server := range []*harness.Server{ours, release} {
			_, err := harness.Get(server.URL(harness.KeyPath("bench", strconv.Itoa(key))), "")
			harness.Check(t, err)
		}
	}
	s.addCost("Peak resident memory with 20,000 keys", "%.0f MiB", ours.PeakMebibytes(t), release.PeakMebibytes(t), 1)
	s.addCost("Live heap with those keys", "%.1f MiB", liveHeap(t, ours), liveHeap(t, release), 1)
	a, b := ours.Usage().CPU, release.Usage().CPU
	time.Sleep(idleTime)
	perSecond := func(cpu time.Duration) float64 { return 1000 * cpu.Seconds() / idleTime.Seconds() }
	s.addCost("CPU time of the idle service with those keys", "%.1f ms/s", perSecond(ours.Usage().CPU-a), perSecond(release.Usage().CPU-b), 0.25)
}

// liveHeap returns the mebibytes that survive a garbage collection.
func liveHeap(t *testing.T, server *harness.Server) float64 {
	profile, err := harness.Get("http://"+server.Admin+"/debug/pprof/heap?gc=1&debug=1", "")
	harness.Check(t, err)
	var size float64
	_, rest, _ := strings.Cut(profile, "\n# HeapAlloc = ")
	_, err = fmt.Sscan(rest, &size)
	harness.Check(t, err)
	return size / (1 << 20)
}
