//go:build linux

package density

import (
	"fmt"
	"testing"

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

// startBusy starts an instance, and reads each of its tenants once.
func (s *suite) startBusy(t *testing.T, e engine, tenants int) *harness.Misses {
	o := harness.StartOrigin(t, 0, func(string) string { return document })
	service := s.start(t, o, "", e.fetchers(t, o, tenants))
	for i := range tenants {
		harness.Check(t, read(service, tenant(i), "first", document))
	}
	return &harness.Misses{Server: service, Origin: o}
}

func speed(m *harness.Misses) string {
	return fmt.Sprintf("%.0f loads/s, %d µs CPU per load", m.Rate(), m.CPUPerMiss().Microseconds())
}

// compare measures one tenant and many, and returns the second result and its description.
func (s *suite) compare(t *testing.T, e engine, tenants int) (many *harness.Misses, ratio float64, text string) {
	one := s.startBusy(t, e, 1)
	many = s.startBusy(t, e, tenants)
	for round := range *seconds {
		measure := func(m *harness.Misses, tenants int) {
			m.Round(t, harness.Wrk{Connections: connections, Seconds: 1, Script: fmt.Sprintf(nextTenant, m.Successes, tenants, round)}, "/")
		}
		measure(one, 1)
		measure(many, tenants)
	}
	ratio = many.RelativeTo(one)
	return many, ratio, fmt.Sprintf("%.2f × one tenant (%s): %s, %d errors, %.0f MiB, %d processes, %d threads",
		ratio, speed(one), speed(many), many.Errors, many.Peak.Mebibytes, many.Peak.Processes, many.Peak.Threads)
}

func (s *suite) relativeToOne(t *testing.T, e engine, tenants int, minRatio, maxMebibytes float64) {
	r, ratio, text := s.compare(t, e, tenants)
	s.table.Target(fmt.Sprintf("%d tenants, %s", tenants, e.name), text, fmt.Sprintf("≥ %v ×, ≤ %v MiB", minRatio, maxMebibytes),
		ratio >= minRatio && r.Peak.Mebibytes <= maxMebibytes && r.Errors == 0)
}

func (s *suite) dedicatedWorkers(t *testing.T) {
	r, _, text := s.compare(t, process, 200)
	s.table.Target("200 tenants, "+process.name, text, "≤ 1126 MiB, ≤ 1500 threads", r.Peak.Mebibytes <= 1126 && r.Peak.Threads <= 1500 && r.Errors == 0)
}
