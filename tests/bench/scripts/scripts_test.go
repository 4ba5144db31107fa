//go:build linux

// Package scripts measures how the CPU time of matching grows with the text:
//
//	go test -C tests/bench ./scripts -v -measure
//
// A missed target is marked in the printed table and does not fail the test.
package scripts

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/support/prereq"
)

var (
	measure = flag.Bool("measure", false, "run the benchmark")
	rounds  = flag.Int("rounds", 5, "number of turns that each side gets")
	binary  = flag.String("binary", "", "measure this cocache-run instead of building one")
)

const (
	words = 14000 // 70,000 characters
	// turnCPU is long enough for the kernel's clock, which counts in steps of 10 ms.
	turnCPU = 400 * time.Millisecond
)

// side loads a new key each time, so that the script runs.
type side struct {
	server         *harness.Server
	workload, word string
	words          int
}

var serial int

func (s side) load(t *testing.T) {
	serial++
	key := fmt.Sprintf("%s-%s-%d-%d", s.workload, s.word, s.words, serial)
	got, err := harness.Get(s.server.URL(harness.KeyPath("bench", key)), "")
	if err != nil || got != strconv.Itoa(s.words) {
		t.Fatalf("%s: got %q, %v", key, got, err)
	}
}

// cpuPerLoad includes the service and its workers.
func (s side) cpuPerLoad(t *testing.T) float64 {
	before, loads := s.server.Usage().CPU, 0
	for batch := 1; ; batch = 1 + loads/2 {
		for range batch {
			s.load(t)
		}
		loads += batch
		if used := s.server.Usage().CPU - before; used >= turnCPU {
			return float64(used) / float64(loads)
		}
	}
}

func costRatios(t *testing.T, ours, peer side) (ratios []float64) {
	ours.load(t) // starts the worker
	peer.load(t)
	for range *rounds {
		ratios = append(ratios, ours.cpuPerLoad(t)/peer.cpuPerLoad(t))
	}
	return ratios
}

func TestMatches(t *testing.T) {
	prereq.OptIn(t, *measure, "-measure")
	script, err := os.ReadFile("testdata/workloads.js")
	harness.Check(t, err)
	if *binary == "" {
		*binary = harness.Build(t)
	}
	ours := harness.StartCocache(t, *binary, harness.Embedded, fmt.Sprintf("namespaces:\n  bench: { loader: { js: { inline: %q } } }\n", script))

	var table harness.Table
	for _, w := range []struct{ workload, word string }{
		{"matchAll", "latin"}, {"exec", "latin"}, {"test", "latin"}, {"exec", "surrogate"}, {"tokenizer", "ascii"}, {"tokenizer", "astral"},
	} {
		name := fmt.Sprintf("%s, %s: ten times the text", w.workload, w.word)
		table.Cost(name, 15, costRatios(t, side{ours, w.workload, w.word, words}, side{ours, w.workload, w.word, words / 10}))
	}
	t.Logf("The CPU time of a load, with the default settings. A result is the median of %d ratios, with its range.\n\n%s", *rounds, &table)
}
