//go:build linux

package density

import (
	"fmt"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
)

// nextTenant makes wrk request a new key from the next of %d tenants.
const nextTenant = `
local count = 0
function request()
  count = count + 1
  return wrk.format(nil, "/v1/namespaces/t" .. count %% %d .. "/keys/k" .. count)
end`

type throughput struct {
	harness.WrkResult
	peak       harness.Usage
	cpuPerLoad time.Duration
}

func (r throughput) String() string {
	return fmt.Sprintf("%.0f loads/s, %d errors, %d µs CPU per load, %.0f MiB, %d processes, %d threads",
		r.Rate, r.Errors, r.cpuPerLoad.Microseconds(), r.peak.Mebibytes, r.peak.Processes, r.peak.Threads)
}

// measureMisses reads each tenant once, and then measures misses that are spread over all.
func (s *suite) measureMisses(t *testing.T, e engine, tenants int) (r throughput) {
	o := harness.StartOrigin(t, 0, func(string) string { return document })
	service := s.start(t, o, "", e.fetchers(t, o, tenants))
	defer service.Stop()
	for i := range tenants {
		harness.Check(t, read(service, tenant(i), "first", document))
	}
	o.Requests.Store(0)
	before := service.Usage()
	r.peak = peakUsage(service, duration()/6, func() {
		r.WrkResult = harness.Wrk{Connections: connections, Seconds: *seconds, Script: fmt.Sprintf(nextTenant, tenants)}.Run(t, service.URL("/"))
	})
	if r.Successes == 0 || o.Requests.Load() < r.Successes {
		t.Fatalf("%d successful responses for %d origin requests; each must be a miss", r.Successes, o.Requests.Load())
	}
	r.cpuPerLoad = (service.Usage().CPU - before.CPU) / time.Duration(r.Successes)
	return r
}

// compare measures one tenant and then many, and returns the second result and its description.
func (s *suite) compare(t *testing.T, e engine, tenants int) (many throughput, ratio float64, text string) {
	one, many := s.measureMisses(t, e, 1), s.measureMisses(t, e, tenants)
	ratio = many.Rate / one.Rate
	return many, ratio, fmt.Sprintf("%.2f × one tenant (%.0f loads/s, %d µs CPU per load): %v", ratio, one.Rate, one.cpuPerLoad.Microseconds(), many)
}

func (s *suite) relativeToOne(t *testing.T, e engine, tenants int, minRatio, maxMebibytes float64) {
	r, ratio, text := s.compare(t, e, tenants)
	s.table.Target(fmt.Sprintf("%d tenants, %s", tenants, e.name), text, fmt.Sprintf("≥ %v ×, ≤ %v MiB", minRatio, maxMebibytes),
		ratio >= minRatio && r.peak.Mebibytes <= maxMebibytes && r.Errors == 0)
}

func (s *suite) dedicatedWorkers(t *testing.T) {
	r, _, text := s.compare(t, process, 200)
	s.table.Target("200 tenants, "+process.name, text, "≤ 1126 MiB, ≤ 1500 threads", r.peak.Mebibytes <= 1126 && r.peak.Threads <= 1500 && r.Errors == 0)
}
