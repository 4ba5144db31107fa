//go:build linux

package httpcaches

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/redistest"
)

var manyPages = flag.Int("pages", 1_000_000, "cached URLs of the workload that measures latency and memory")

// steadyResult is what a cache needs for a fixed rate of hits.
type steadyResult struct {
	latencies harness.Latencies
	mebibytes float64 // at most
}

func (r steadyResult) String() string {
	ms := func(share float64) float64 { return 1000 * r.latencies.Quantile(share).Seconds() }
	return fmt.Sprintf("median %.2f ms, p99 %.2f ms, p99.9 %.1f ms", ms(0.5), ms(0.99), ms(0.999))
}

func (r steadyResult) p99Over(peer steadyResult) float64 {
	return r.latencies.Quantile(0.99).Seconds() / peer.latencies.Quantile(0.99).Seconds()
}

// cocacheResult adds what explains the latency.
type cocacheResult struct {
	steadyResult
	collections, memoryHits float64
}

func (r cocacheResult) String() string {
	return fmt.Sprintf("%v; garbage collections: %.0f; hits in memory: %.0f %%", r.steadyResult, r.collections, 100*r.memoryHits/float64(len(r.latencies)))
}

// millionPages shows what a large heap costs in latency and memory.
func (s *suite) millionPages(t *testing.T) {
	site, redis := harness.NewSite(1<<10), redistest.Start(t)
	o := site.Start(t, 0)
	varnish := &hitSide{name: "Varnish", server: startLargeVarnish(t, o)}
	ours := &hitSide{name: "cocache", server: harness.StartRoute(t, s.binary, redis.Addr, o, nil)}
	for _, side := range []*hitSide{varnish, ours} {
		loadPages(t, site, side.server, *manyPages)
	}
	for round := range 3 {
		for _, side := range rotated([]*hitSide{varnish, ours}, round) {
			side.measurePages(t, site, o, *manyPages)
		}
	}
	load := harness.Paced{Connections: connections, Rate: min(ours.rate.median(), varnish.rate.median()) / 2, Duration: time.Minute, Header: harness.BrowserHeader,
		Next: func() (string, string) {
			page := rand.IntN(*manyPages)
			return fmt.Sprint(harness.SitePath, page), site.Page(page)
		}}
	own := runCocacheSteadily(t, load, ours.server)
	peer := runSteadily(t, load, varnish.server)
	tuned := harness.StartRoute(t, s.binary, redis.Addr, o, nil, "local: { max-age: 1h }")
	site.Verify(t, tuned, 0)
	time.Sleep(warmUp)
	loadPages(t, site, tuned, *manyPages)
	inMemory := runCocacheSteadily(t, load, tuned)
	load.Next = func() (string, string) { return harness.SitePath + "0", site.Page(0) }
	control := runSteadily(t, load, harness.StartNginx(t, o, "", "keepalive_requests 100000000;"))

	name := fmt.Sprintf("%s URLs of 1 KiB", withSeparators(*manyPages))
	s.table.Reference(name+": capacity", fmt.Sprintf("cocache %v, Varnish %v", ours, varnish))
	name += fmt.Sprintf(" at %.0f/s: ", load.Rate)
	s.table.Reference(name+"nginx with only one URL, as a control", control)
	s.table.Reference(name+"Varnish", fmt.Sprintf("%v, %.0f MiB", peer, peer.mebibytes))
	latency, memory := own.p99Over(peer), own.mebibytes/peer.mebibytes
	s.table.Target(name+"cocache's latency", fmt.Sprintf("%.2f × Varnish's p99: %v", latency, own), "≤ 2 ×", latency <= 2)
	s.table.Target(name+"cocache's memory", fmt.Sprintf("%.2f × Varnish: %.0f MiB", memory, own.mebibytes), "≤ 1.5 ×", memory <= 1.5)
	s.table.Reference(name+"cocache with `local.max-age: 1h`", fmt.Sprintf("%.2f × Varnish's p99: %v; %.0f MiB", inMemory.p99Over(peer), inMemory, inMemory.mebibytes))
	s.table.Reference(name+"Redis's memory", fmt.Sprintf("%.0f MiB", (&harness.Server{PID: redis.PID()}).Usage().Mebibytes))
}

func runSteadily(t *testing.T, load harness.Paced, server *harness.Server) steadyResult {
	server.ResetPeakMemory(t)
	return steadyResult{load.Run(t, server), server.PeakMebibytes(t)}
}

// runCocacheSteadily suspends the server afterwards. An idle Go program also collects garbage, which would delay the next one.
func runCocacheSteadily(t *testing.T, load harness.Paced, server *harness.Server) cocacheResult {
	const collections, memoryHits = "go_gc_duration_seconds_count", `cocache_reads_total{cocache_namespace="site",outcome="value",source="l2"}`
	defer server.Suspend(t)
	collectionsBefore, hitsBefore := metric(t, server, collections), metric(t, server, memoryHits)
	result := runSteadily(t, load, server)
	return cocacheResult{result, metric(t, server, collections) - collectionsBefore, metric(t, server, memoryHits) - hitsBefore}
}

func withSeparators(n int) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s,%03d", withSeparators(n/1000), n%1000)
}
