//go:build linux

package noisy

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	rounds  = flag.Int("rounds", 0, "measure the quiet tenant's latency in this many rounds per resource")
	results = flag.String("write", "", "write the measurements to this file")
)

func measuring() bool { return *rounds > 0 }

const (
	// roundInterval keeps the quiet tenant below its limit on changes.
	roundInterval = 600 * time.Millisecond
	hitDuration   = 2 * time.Second
	// aloneAfter is when the noisy tenant needs no turns any more, once the quiet one has stopped.
	aloneAfter = 1200 * time.Millisecond
	// minRate is the attempts per second below which a second has too few to compare.
	minRate      = 10
	floodTimeout = 3 * time.Minute
)

// scenario is one way to exceed the limit of a resource.
type scenario struct {
	resource string // as the reference page names it
	variant  string
	what     string // describes the flood in the report
	// prepare starts what the service depends on. It may be nil.
	prepare    func(t *testing.T, s *scenario)
	setup      setup
	noisy      string // the definition
	quiet      string // what the quiet tenant's definition also has
	quietRound func(q *quiet)
	flood      flood
	// outcomes are all that the noisy tenant may get. It must get the first.
	outcomes []string
	// atLimit is for a limit that no outcome shows. The flood continues until it returns true.
	atLimit func(t *testing.T, instance *service, noisy client) bool
	// maxChildren bounds the instance's child processes, unless it is 0.
	maxChildren int
	// sequential is for a flood that needs over a minute of CPU time. Beside other floods, it can miss floodTimeout.
	sequential bool
}

func (s scenario) name() string { return strings.TrimSuffix(s.resource+", "+s.variant, ", ") }

var resourceRow = regexp.MustCompile(`(?m)^\| \*\*(.+?)\*\*`)

func TestEveryResourceHasAScenario(t *testing.T) {
	var listed, tested []string
	for _, row := range resourceRow.FindAllStringSubmatch(servicetest.ReadFile(t, "../../../docs/reference/resources.md"), -1) {
		listed = append(listed, row[1])
	}
	for _, s := range scenarios {
		tested = append(tested, s.resource)
	}
	if tested = slices.Compact(tested); !slices.Equal(listed, tested) {
		t.Errorf("the page lists\n%q\nbut the scenarios cover\n%q", listed, tested)
	}
}

func TestNoisyTenant(t *testing.T) {
	var rows []string
	var controlRow string
	if measuring() {
		t.Run("Control", func(t *testing.T) {
			controlRow = control(t)
			t.Log(controlRow)
		})
	}
	for _, s := range scenarios {
		t.Run(s.name(), func(t *testing.T) {
			if !measuring() {
				if !s.sequential {
					t.Parallel()
				}
				s.run(t)
				return
			}
			rows = append(rows, s.run(t))
			t.Log(rows[len(rows)-1])
		})
	}
	var readerRows []string
	t.Run("Stalled readers", func(t *testing.T) { readerRows = testStalledReaders(t) })
	if *results != "" && !t.Failed() {
		page := fmt.Sprintf(reportHeading, time.Now().Format(time.DateOnly), runtime.NumCPU(), runtime.Version(), runtime.GOARCH, *rounds, hitDuration) +
			strings.Join(append(rows, controlRow), "\n") + "\n" + readersHeading + strings.Join(readerRows, "\n") + "\n"
		if err := os.WriteFile(*results, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// run returns a row of the report.
func (s scenario) run(t *testing.T) string {
	if s.prepare != nil {
		s.prepare(t, &s)
	}
	instance := start(t, s.setup)
	q := newQuiet(t, instance, s.quiet, s.quietRound)
	noisy := instance.addTenant(t, "noisy", s.noisy)
	var idle, beside latencies
	for range *rounds {
		q.measureHits(&idle)
	}

	var peak func() int
	if s.maxChildren > 0 {
		peak = instance.watchChildren(t)
	}
	flood := startNoise(t, s, noisy)
	enough := flood.enough
	limited := s.atLimit == nil
	for deadline := time.Now().Add(floodTimeout); enough != nil || !limited; q.round() {
		select {
		case <-enough:
			enough = nil
		case <-time.After(roundInterval):
		}
		limited = limited || s.atLimit(t, instance, noisy)
		if time.Now().After(deadline) {
			t.Fatalf("the flood has made its attempts: %v, and has reached the limit: %v; it got %v", enough == nil, limited, flood.stop())
		}
	}
	var rateAlone, rateBeside float64
	for range *rounds {
		time.Sleep(aloneAfter)
		rateAlone += flood.rate(func() { time.Sleep(hitDuration / 2) })
		rateBeside += flood.rate(func() { q.measureHits(&beside) })
		q.round()
	}
	outcomes := flood.stop()
	q.checkData()
	if failures := instance.redis.Do(t, "INFO", "errorstats"); strings.Contains(failures, "errorstat_OOM") {
		t.Errorf("Redis was full: %s", failures)
	}
	if s.maxChildren > 0 {
		children := peak()
		if children == 0 || children > s.maxChildren {
			t.Errorf("the instance had %d child processes, want 1 to %d", children, s.maxChildren)
		}
		s.what += fmt.Sprintf("; the instance has up to %d child processes", children)
	}

	var counts []string
	for _, result := range slices.Sorted(maps.Keys(outcomes)) {
		counts = append(counts, fmt.Sprintf("%d `%s`", outcomes[result], result))
		if !slices.Contains(s.outcomes, result) {
			t.Errorf("the noisy tenant got %s: %v", result, outcomes)
		}
	}
	if outcomes[s.outcomes[0]] == 0 {
		t.Errorf("the noisy tenant never got %s: %v", s.outcomes[0], outcomes)
	}
	if !measuring() {
		return ""
	}
	kept := "no rate"
	if rateAlone >= minRate*float64(*rounds) {
		kept = fmt.Sprintf("%.2f x", rateBeside/rateAlone)
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s | %s | %.2f s |", s.name(), s.what, strings.Join(counts, ", "), kept,
		medianCell(idle, beside), milliseconds(median(beside.p99s)), q.slowestChange.Seconds())
}

func medianCell(idle, beside latencies) string {
	ratio := float64(median(beside.medians)) / float64(median(idle.medians))
	return fmt.Sprintf("%s, %.1f x", milliseconds(median(beside.medians)), ratio)
}

func milliseconds(d time.Duration) string { return fmt.Sprintf("%.2f ms", d.Seconds()*1000) }

// control returns the row for a machine whose cores are busy with other programs.
func control(t *testing.T) string {
	q := newQuiet(t, start(t, setup{}), "", nil)
	var idle, beside latencies
	for range *rounds {
		q.measureHits(&idle)
	}
	for range runtime.NumCPU() {
		busy := exec.CommandContext(t.Context(), "sh", "-c", "while :; do :; done")
		if err := busy.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = busy.Wait() }) // the context has killed it
	}
	for range *rounds {
		q.measureHits(&beside)
	}
	return fmt.Sprintf("| Control | There is no noisy tenant. A shell loop keeps each core busy. | | | %s | %s | |", medianCell(idle, beside), milliseconds(median(beside.p99s)))
}

func median(all []time.Duration) time.Duration { return slices.Sorted(slices.Values(all))[len(all)/2] }

const reportHeading = `# A noisy tenant beside a quiet one

%s; %d cores; %s, linux/%s. Redis, the service and both clients share the cores. The command is ` + "`./tests/run isolation`" + `.

Each row has its own instance and Redis. Both tenants have an empty plan, except for the grants that a route or a database needs, and where the row names a setting.
Every listener has ` + "`max-connections: 100`" + `, except in the rows of parsers and checks. The noisy tenant's client runs at the lowest priority, so it gets only the CPU time that the others leave.

In every row, the quiet tenant got no error and lost no data. It writes to a store, loads and invalidates keys, uses the Redis protocol, and changes its code.

Its hits are sent a millisecond apart on one connection. Each figure is the median of %d rounds of %s.
The last row shows what the kernel adds whenever no core is free, whichever program uses them.

| Column | Meaning |
|---|---|
| Keeps | The noisy tenant's rate during those hits, relative to its rate while the quiet tenant sends nothing. "No rate" means fewer than 10 attempts per second. |
| Median | The quiet tenant's, and its ratio to that on the idle service |
| p99 | The quiet tenant's |
| Change | Its slowest change of the definition, which compiles a script. With a database or a peer region, also its slowest invalidation. |

| Resource | The noisy tenant sends | It gets | Keeps | Median | p99 | Change |
|---|---|---|---|---|---|---|
`

const readersHeading = `
## Clients that stop reading

In each row, 1,500 clients of one tenant request large answers and never read them. Large values and sets have 7 MiB, and the others 60 kB.
The instance has ` + "`GOMEMLIMIT=512MiB`" + `, and a budget of 64 MiB. Another tenant keeps reading a value of 7 MiB from Redis for 13 s.

| The clients request | Most counted | Peak resident memory | Slowest read |
|---|---|---|---|
`
