//go:build linux

package httpcaches

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
)

// latencies measures hits at half the throughput that Varnish has just reached. At saturation, a
// latency would only show the length of the load generator's queue.
func (s *suite) latencies(t *testing.T, name string, ours, nginx, varnish *hitSide, token, document string) {
	load := harness.Paced{Connections: connections, Rate: varnish.rate.median() / 2, Duration: 2 * time.Second, Header: http.Header{},
		Next: func() (string, string) { return harness.KeyPath(namespace, "k"), document }}
	if token != "" {
		load.Header.Set("Authorization", "Bearer "+token)
	}
	sides, p50, p99 := []*hitSide{nginx, varnish, ours}, map[*hitSide]series{}, map[*hitSide]series{}
	for round := range *rounds {
		for _, side := range rotated(sides, round) {
			measured := load.Run(t, side.server)
			p50[side] = append(p50[side], 1000*measured.Quantile(0.5).Seconds())
			p99[side] = append(p99[side], 1000*measured.Quantile(0.99).Seconds())
		}
	}
	for _, side := range sides {
		row := fmt.Sprintf("%s at %.0f/s: %s", name, load.Rate, side.name)
		result := fmt.Sprintf("median %.2f ms, p99 %.2f ms", p50[side].median(), p99[side].median())
		if ratio := p99[side].over(p99[varnish]); side == ours {
			s.table.Target(row, result+": "+ratio.times("Varnish"), "p99 ≤ 1 × Varnish", ratio.median() <= 1)
		} else {
			s.table.Reference(row, result)
		}
	}
}
