package harness

import (
	"cmp"
	"slices"
	"testing"
	"time"
)

// DistinctKeys is a script that makes wrk request a new key every time.
const DistinctKeys = `
local count = 0
function request()
  count = count + 1
  return wrk.format(nil, wrk.path .. count)
end`

// Misses sums up rounds in which a server gets only misses. The servers of a comparison take turns
// in short rounds, because a shared machine's speed drifts by more than they differ.
type Misses struct {
	*Server
	Origin *Origin

	Successes int64
	Errors    int64
	Peak      Usage // after a round
	rates     []float64
	cpu       time.Duration
}

// Round runs wrk once. Its script must never repeat a key, also across rounds.
func (m *Misses) Round(t *testing.T, load Wrk, path string) {
	t.Helper()
	m.Origin.Requests.Store(0)
	before := m.Usage()
	run := load.Run(t, m.URL(path))
	after := m.Usage()
	if loads := m.Origin.Requests.Load(); run.Successes == 0 || loads < run.Successes {
		t.Fatalf("%d successful responses for %d origin requests; each must be a miss", run.Successes, loads)
	}
	m.Successes += run.Successes
	m.Errors += run.Errors
	m.Peak = m.Peak.Max(after)
	m.rates = append(m.rates, run.Rate)
	m.cpu += after.CPU - before.CPU
}

// Rate returns the misses per second in the median round.
func (m *Misses) Rate() float64 { return Median(m.rates) }

// CPUPerMiss covers the server and its child processes.
func (m *Misses) CPUPerMiss() time.Duration { return m.cpu / time.Duration(m.Successes) }

// RelativeTo returns the median ratio of the rates of m and peer in the same round.
func (m *Misses) RelativeTo(peer *Misses) float64 {
	ratios := make([]float64, len(m.rates))
	for round, rate := range m.rates {
		ratios[round] = rate / peer.rates[round]
	}
	return Median(ratios)
}

// Median returns the middle sample, or the higher of two.
func Median[T cmp.Ordered](samples []T) T {
	return slices.Sorted(slices.Values(samples))[len(samples)/2]
}
