package bench

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/prereq"
)

var (
	rounds = flag.Int("rounds", 0, "TestRatios: rounds per row; 0 skips the rows")
	slice  = flag.Duration("slice", 100*time.Millisecond, "TestRatios: time of one side in one round")
	only   = flag.String("only", "", "TestRatios: rows whose name has this in it")
)

// questions are those that make a table of their own.
var questions = []struct {
	name   string
	report func(t *testing.T, w *bytes.Buffer)
}{
	{propagationName, reportPropagation},
	{deploymentName, reportDeployment},
	{sampleName, reportSample},
	{deploymentAmongName, reportDeploymentAmong},
	{additionName, reportAddition},
	{memoryName, reportMemory},
	{evictionName, reportEviction},
	{gateName, reportGate},
	{startName, reportStart},
	{idleName, reportIdleMessages},
	{unusedName, reportUnusedNamespaces},
	{stampedeName, reportStampedes},
	{tagInvalidationName, reportTagInvalidation},
	{tagRenewalName, reportTagRenewal},
	{unrelatedName, reportUnrelatedInvalidations},
}

// TestRatios answers every row: in each round each side works for a slice of
// time, ours and theirs in turn, so that what else the machine does hits both.
// The figures come last.
func TestRatios(t *testing.T) {
	prereq.OptIn(t, *rounds > 0, "-rounds 7")
	var table bytes.Buffer
	for _, r := range rows {
		if !strings.Contains(r.name, *only) {
			continue
		}
		t.Run(r.name, func(t *testing.T) {
			r.report(&table, r.open(t), func(side side) sample {
				runtime.GC() // of what the side before has left
				return r.measure(t, side, *slice)
			})
		})
	}
	for _, q := range questions {
		if strings.Contains(q.name, *only) {
			t.Run(q.name, func(t *testing.T) { q.report(t, &table) })
		}
	}
	for _, g := range growths {
		if strings.Contains(g.name, *only) {
			t.Run(g.name, func(t *testing.T) { g.report(t, &table) })
		}
	}
	t.Logf("Times are min / median / max over %d rounds. CPU time and allocations are per operation, for this process. "+
		"A lower cost and a higher speed are better.\n\n%s", *rounds, &table)
}

// sample is one side's slice of one round, per operation.
type sample struct {
	time   float64 // ns
	cpu    float64 // ns of this process
	allocs float64
	bytes  float64 // allocated
}

// measure runs the side for about d, in operations that its row's workers
// share.
func (r row) measure(t testing.TB, s side, d time.Duration) sample {
	t.Helper()
	n, each := 1, 0.0                     // ns of a worker's operation
	for float64(n)*each < float64(d/10) { // warm, and learn how many fit
		n *= 4
		each = r.run(t, s, n).time * float64(r.workers)
	}
	return r.run(t, s, max(int(float64(d)/each), 1))
}

// run does n operations in each worker and fails the test on a wrong one.
func (r row) run(t testing.TB, s side, n int) sample {
	t.Helper()
	var before, after runtime.MemStats
	errs := make([]error, r.workers)
	var workers sync.WaitGroup
	runtime.ReadMemStats(&before)
	began, used := time.Now(), processTime(t)
	for w := range r.workers {
		workers.Go(func() { errs[w] = s.loop(w, n) })
	}
	workers.Wait()
	took, used := time.Since(began), processTime(t)-used
	runtime.ReadMemStats(&after)
	if err := cmp.Or(errs...); err != nil {
		t.Fatalf("%s: %v", s.name, err)
	}
	done := float64(n * r.workers)
	return sample{float64(took) / done, float64(used) / done, float64(after.Mallocs-before.Mallocs) / done,
		float64(after.TotalAlloc-before.TotalAlloc) / done}
}

// inTurn measures all sides round by round.
func inTurn(sides []side, measure func(side) sample) [][]sample {
	samples := make([][]sample, len(sides))
	for range *rounds {
		for i, side := range sides {
			samples[i] = append(samples[i], measure(side))
		}
	}
	return samples
}

// report measures all sides and appends the row's table.
func (r row) report(w *bytes.Buffer, sides []side, measure func(side) sample) {
	samples := inTurn(sides, measure)
	fmt.Fprintf(w, "## %s\n\n| side | time per operation | CPU time | allocations | ratio | target | |\n|---|---|---|---|---|---|---|\n", r.name)
	for i, side := range sides {
		ratio, want, verdict := side.target.judge(samples[0], samples[i])
		if i == 0 {
			ratio, want, verdict = side.target.judgeAlone(samples[0])
		}
		of := func(part func(sample) float64) float64 { return median(samples[i], part) }
		fmt.Fprintf(w, "| %s | %s | %s | %.0f B in %.1f | %s | %s | %s |\n", side.name, spread(samples[i]),
			duration(of(func(s sample) float64 { return s.cpu })), of(func(s sample) float64 { return s.bytes }),
			of(func(s sample) float64 { return s.allocs }), ratio, want, verdict)
	}
	fmt.Fprintln(w)
}

// cost is our time over theirs: the median of the rounds' ratios.
func cost(ours, theirs []sample) float64 {
	ratios := make([]float64, len(ours))
	for i := range ours {
		ratios[i] = ours[i].time / theirs[i].time
	}
	slices.Sort(ratios)
	return ratios[len(ratios)/2]
}

// judge compares ours with theirs.
func (want target) judge(ours, theirs []sample) (ratio, wanted, verdict string) {
	c := cost(ours, theirs)
	switch {
	case want == faster:
		return fmt.Sprintf("cost %.2f", c), "< 1", verdictOf(c <= want.cost)
	case want.cost > 0:
		return fmt.Sprintf("cost %.2f", c), fmt.Sprintf("≤ %.2f", want.cost), verdictOf(c <= want.cost)
	case want.speed > 0:
		return fmt.Sprintf("speed %.2f", 1/c), fmt.Sprintf("≥ %.2f", want.speed), verdictOf(1/c >= want.speed)
	default:
		return fmt.Sprintf("cost %.2f", c), "", ""
	}
}

// judgeAlone judges ours by its time.
func (want target) judgeAlone(ours []sample) (ratio, wanted, verdict string) {
	if want.time == 0 {
		return "", "", ""
	}
	limit := float64(want.time)
	return "", "≤ " + duration(limit), verdictOf(medianTime(ours) <= limit)
}

func verdictOf(pass bool) string {
	if pass {
		return "pass"
	}
	return "**miss**"
}

func median(samples []sample, of func(sample) float64) float64 {
	values := make([]float64, len(samples))
	for i, s := range samples {
		values[i] = of(s)
	}
	slices.Sort(values)
	return values[len(values)/2]
}

func medianTime(samples []sample) float64 {
	return median(samples, func(s sample) float64 { return s.time })
}

func spread(samples []sample) string {
	times := make([]float64, len(samples))
	for i, s := range samples {
		times[i] = s.time
	}
	slices.Sort(times)
	return fmt.Sprintf("%s / %s / %s", duration(times[0]), duration(times[len(times)/2]), duration(times[len(times)-1]))
}

func duration(ns float64) string {
	switch {
	case ns < 1e3:
		return fmt.Sprintf("%.1f ns", ns)
	case ns < 1e6:
		return fmt.Sprintf("%.2f µs", ns/1e3)
	case ns < 1e9:
		return fmt.Sprintf("%.2f ms", ns/1e6)
	default:
		return fmt.Sprintf("%.2f s", ns/1e9)
	}
}

// BenchmarkRows runs the rows' sides one at a time, for profiles and for -cpu;
// compare sides with TestRatios instead.
func BenchmarkRows(b *testing.B) {
	for _, r := range rows {
		b.Run(strings.ReplaceAll(r.name, ",", ""), func(b *testing.B) {
			for _, s := range r.open(b) {
				b.Run(s.name, func(b *testing.B) {
					r := r
					if r.workers == 2 { // of a row that scales: as many as -cpu says
						r.workers = runtime.GOMAXPROCS(0)
					}
					b.ReportAllocs()
					r.run(b, s, (b.N+r.workers-1)/r.workers)
				})
			}
		})
	}
}
