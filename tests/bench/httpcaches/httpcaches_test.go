//go:build linux

// Package httpcaches compares cocache-run with nginx, Varnish and redis-server. The first command measures the proxy
// under a browser's traffic, and the second the key API. They need varnishd, nginx, wrk, h2load, redis-server,
// redis-benchmark and clang:
//
//	go test -C tests/bench ./httpcaches -v -timeout 60m -traffic-results TRAFFIC.md
//	go test -C tests/bench ./httpcaches -v -results RESULTS.md
//
// A missed target is marked in the printed table and does not fail the test. A wrong response does.
package httpcaches

import (
	_ "embed"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/support/prereq"
)

var (
	results = flag.String("results", "", "run the benchmarks, and write the report to this file and the plot beside it")
	rounds  = flag.Int("rounds", 7, "measured rounds per workload")
	binary  = flag.String("binary", "", "cocache-run to measure (default: build the checkout)")
)

const (
	namespace   = "bench"
	connections = 64 // per server
)

//go:embed testdata/key-api-method.md
var keyAPIMethod string

type suite struct {
	binary string
	table  harness.Table
	plot   plot
}

func newSuite(t *testing.T) *suite {
	if *rounds < 1 {
		t.Fatalf("-rounds is %d; it must be at least 1", *rounds)
	}
	if *binary == "" {
		return &suite{binary: harness.Build(t)}
	}
	return &suite{binary: *binary}
}

func TestHTTPCaches(t *testing.T) {
	prereq.OptIn(t, *results != "", "-results FILE")
	s := newSuite(t)
	t.Run("hit-1KiB", func(t *testing.T) { s.hits(t, hitWorkload{name: "1 KiB hit", size: 1 << 10, target: 0.9, paced: true}) })
	t.Run("hit-token", func(t *testing.T) {
		s.hits(t, hitWorkload{name: "1 KiB hit with a token", size: 1 << 10, withToken: true, target: 0.9, paced: true})
	})
	t.Run("hit-100KiB", func(t *testing.T) { s.hits(t, hitWorkload{name: "100 KiB hit", size: 100 << 10, target: 0.8}) })
	t.Run("RESP", s.respHits)
	t.Run("zipf", s.zipf)
	s.report(t, *results, "The key API beside nginx, Varnish and Redis", "-results RESULTS.md", keyAPIMethod)
}

// report writes the table to file, and the plot beside it.
func (s *suite) report(t *testing.T, file, title, flags, method string) {
	if t.Failed() {
		return
	}
	if selected := flag.Lookup("test.run").Value.String(); selected != "" {
		flags += " -run '" + selected + "'"
	}
	plotFile := strings.TrimSuffix(file, filepath.Ext(file)) + ".svg"
	page := fmt.Sprintf("# %s\n\n`go test -C tests/bench ./httpcaches -v %s` with %s on %d %s CPUs, which the caches share\n"+
		"with the load generator, the origin and Redis. The servers take turns in %d rounds. Rates are medians of the rounds, and ratios are medians\n"+
		"of the per-round ratios, with their range.\n\n%s\n![Throughput ratios of each round](%s)\n\n## Method\n\n%s",
		title, flags, runtime.Version(), runtime.NumCPU(), runtime.GOARCH, *rounds, s.table.Measurements(), filepath.Base(plotFile), method)
	t.Logf("\n%s", &s.table)
	harness.Check(t, os.WriteFile(file, []byte(page), 0o644))
	harness.Check(t, os.WriteFile(plotFile, s.plot.svg(), 0o644))
}

// rotated returns the sides in the order of a round, so that none is always first.
func rotated[T any](sides []T, round int) []T {
	first := round % len(sides)
	return slices.Concat(sides[first:], sides[:first])
}

// series has one measurement per round.
type series []float64

func (s series) median() float64 {
	sorted := slices.Sorted(slices.Values(s))
	return (sorted[(len(s)-1)/2] + sorted[len(s)/2]) / 2
}

// over divides each round by the same round of the peer.
func (s series) over(peer series) series {
	ratios := make(series, len(s))
	for i := range s {
		ratios[i] = s[i] / peer[i]
	}
	return ratios
}

// times formats ratios to a peer.
func (s series) times(peer string) string {
	return fmt.Sprintf("%.2f × %s (%.2f to %.2f)", s.median(), peer, slices.Min(s), slices.Max(s))
}
