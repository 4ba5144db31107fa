//go:build linux

package density

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
)

// nextTenant makes wrk request a new key from the next tenant. It takes the number of the first
// request, the number of tenants and the round.
const nextTenant = `
local count = %d
function request()
  count = count + 1
  return wrk.format(nil, "/v1/namespaces/t" .. count %% %d .. "/keys/r%d-" .. count)
end`

// memorySamples is how often the memory is read. That takes long with many workers, so it is done between rounds.
const memorySamples = 6

// busyService is an instance whose tenants take turns to miss.
type busyService struct {
	*harness.Server
	origin  *harness.Origin
	tenants int

	rounds        int
	loads, errors int64
	firstCPU      time.Duration
	peak          harness.Usage
}

// startBusy starts an instance, and reads each of its tenants once.
func (s *suite) startBusy(t *testing.T, e engine, tenants int) *busyService {
	o := harness.StartOrigin(t, 0, func(string) string { return document })
	service := s.start(t, o, "", e.fetchers(t, o, tenants))
	for i := range tenants {
		harness.Check(t, read(service, tenant(i), "first", document))
	}
	return &busyService{Server: service, origin: o, tenants: tenants, firstCPU: service.Usage().CPU}
}

// round measures misses for a second, and returns their rate.
func (b *busyService) round(t *testing.T) float64 {
	b.origin.Requests.Store(0)
	script := fmt.Sprintf(nextTenant, b.loads, b.tenants, b.rounds)
	r := harness.Wrk{Connections: connections, Seconds: 1, Script: script}.Run(t, b.URL("/"))
	if r.Successes == 0 || b.origin.Requests.Load() < r.Successes {
		t.Fatalf("%d successful responses for %d origin requests; each must be a miss", r.Successes, b.origin.Requests.Load())
	}
	b.rounds++
	b.loads += r.Successes
	b.errors += r.Errors
	if b.rounds%max(*seconds/memorySamples, 1) == 0 {
		b.peak = highest(b.peak, b.Usage())
	}
	return r.Rate
}

func (b *busyService) speed() string {
	cpuPerLoad := (b.Usage().CPU - b.firstCPU) / time.Duration(b.loads)
	return fmt.Sprintf("%d loads/s, %d µs CPU per load", b.loads/int64(b.rounds), cpuPerLoad.Microseconds())
}

// compare measures one tenant and many in alternating rounds, because a shared machine's speed
// drifts by more than they differ. It returns the second instance, the median ratio and a description.
func (s *suite) compare(t *testing.T, e engine, tenants int) (many *busyService, ratio float64, text string) {
	one := s.startBusy(t, e, 1)
	many = s.startBusy(t, e, tenants)
	ratios := make([]float64, *seconds)
	for i := range ratios {
		ratios[i] = many.round(t) / one.round(t)
	}
	slices.Sort(ratios)
	ratio = ratios[len(ratios)/2]
	return many, ratio, fmt.Sprintf("%.2f × one tenant (%s): %s, %d errors, %.0f MiB, %d processes, %d threads",
		ratio, one.speed(), many.speed(), many.errors, many.peak.Mebibytes, many.peak.Processes, many.peak.Threads)
}

func (s *suite) relativeToOne(t *testing.T, e engine, tenants int, minRatio, maxMebibytes float64) {
	r, ratio, text := s.compare(t, e, tenants)
	s.table.Target(fmt.Sprintf("%d tenants, %s", tenants, e.name), text, fmt.Sprintf("≥ %v ×, ≤ %v MiB", minRatio, maxMebibytes),
		ratio >= minRatio && r.peak.Mebibytes <= maxMebibytes && r.errors == 0)
}

func (s *suite) dedicatedWorkers(t *testing.T) {
	r, _, text := s.compare(t, process, 200)
	s.table.Target("200 tenants, "+process.name, text, "≤ 1126 MiB, ≤ 1500 threads", r.peak.Mebibytes <= 1126 && r.peak.Threads <= 1500 && r.errors == 0)
}
