package bench

import (
	"bytes"
	"fmt"
	"math"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cocache/cocache/loaders/wasm/gate"
)

const gateName = "metering of Wasm code"

// kernels are the functions of testdata/kernels.
var kernels = []string{"crc", "sieve", "matrix", "lcg"}

// metered is a function of a guest as the gate writes it and as it came.
func metered(t testing.TB, module []byte, functions ...string) [][]side {
	t.Helper()
	gated, err := gate.Rewrite(module, gate.Options{})
	if err != nil {
		t.Fatal(err)
	}
	with, without := newGuest(t, gated.Binary), newGuest(t, module)
	pairs := make([][]side, len(functions))
	for i, name := range functions {
		want, err := without.call(without.ExportedFunction(name))
		if err != nil {
			t.Fatal(err)
		}
		pairs[i] = []side{{name, target{}, with.loop(name, want[0])}, {name, target{}, without.loop(name, want[0])}}
	}
	return pairs
}

// loop calls a function that always answers the same.
func (g *guest) loop(name string, want uint64) func(worker, n int) error {
	f := g.ExportedFunction(name)
	return func(_, n int) error {
		for range n {
			if got, err := g.call(f); err != nil || got[0] != want {
				return fmt.Errorf("%s: %d, want %d, %w", name, got, want, err)
			}
		}
		return nil
	}
}

// reportGate compares guests with themselves without meters.
func reportGate(t *testing.T, w *bytes.Buffer) {
	fmt.Fprintf(w, "## %s\n\nTimes are CPU time.\n\n| code | with metering | without | ratio | target | |\n|---|---|---|---|---|---|\n", gateName)
	product := 1.0
	for _, pair := range metered(t, readFile(t, "testdata/kernels/kernels.wasm"), kernels...) {
		product *= reportMeters(t, w, "C, "+pair[0].name, pair, target{})
	}
	mean := math.Pow(product, 1/float64(len(kernels)))
	fmt.Fprintf(w, "| C, geometric mean | | | cost %.2f | ≤ 1.05 | %s |\n", mean, verdictOf(mean <= 1.05))
	reportMeters(t, w, "Go, JSON decoded and encoded", metered(t, readFile(t, goGuest(t)), "json")[0], target{cost: 1.35})
	fmt.Fprintln(w)
}

func reportMeters(t *testing.T, w *bytes.Buffer, name string, pair []side, want target) float64 {
	samples := inTurn(pair, func(s side) sample { return compute(t, s, *slice) })
	ratio, wanted, verdict := want.judge(samples[0], samples[1])
	fmt.Fprintf(w, "| %s | %s | %s | %s | %s | %s |\n", name, spread(samples[0]), spread(samples[1]), ratio, wanted, verdict)
	return cost(samples[0], samples[1])
}

// compute runs a side that waits for nothing until this process has had a processor
// for d. The meters cost a few per cent, which the times of a machine that does
// other work, too, would not show. (The time of a thread would do only if the
// goroutine were locked to it, and then each pause of a guest changes threads.)
func compute(t testing.TB, s side, d time.Duration) sample {
	t.Helper()
	n, took, began := 0, time.Duration(0), processTime(t)
	for ; took < d; took = processTime(t) - began {
		const several = 10 // reading the clock takes time as well
		if err := s.loop(0, several); err != nil {
			t.Fatal(err)
		}
		n += several
	}
	return sample{time: float64(took) / float64(n)}
}

// processTime is how long this process has had a processor.
func processTime(t testing.TB) time.Duration {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &now); err != nil {
		t.Fatal(err)
	}
	return time.Duration(now.Nano())
}
