//go:build linux

package misspath

import (
	"flag"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
)

var (
	compareRelease = flag.Bool("compare-release", false, "compare loads with those of the last release")
	baseline       = flag.String("baseline", "", "TestRelease: compare with this cocache-run instead of release 0.5.0, whose targets still apply")
)

// plainScripts is how many of them the start and the memory are measured with.
const plainScripts = 41

type releaseBench struct {
	ours, release string // binaries
	table         harness.Table
}

// TestRelease compares the cost of loads with that of release 0.5.0.
func TestRelease(t *testing.T) {
	prereq.OptIn(t, *compareRelease, "-compare-release")
	b := &releaseBench{ours: *binary, release: *baseline}
	if b.release == "" {
		b.release = released.Version("0.5.0").Binary(t)
	}
	if b.ours == "" {
		b.ours = harness.Build(t)
	}
	plain := startOrigin(t, 0)
	secure := harness.StartHTTPSOrigin(t, 0, func(string) string { return document })
	module := harness.Namespace("bench", harness.CLoader(t, plain), plain)
	script := harness.Namespace("bench", harness.JSLoader(plain, "fetch"), plain)
	for _, w := range []misses{
		{name: "A Wasm miss", namespace: module, target: 0.8},
		{name: "A Wasm miss, with 4 connections", namespace: module, target: 0.8, connections: 4},
		{name: "A JavaScript miss", namespace: script, target: 0.85},
		{name: "A JavaScript miss, with 4 connections", namespace: script, target: 0.85, connections: 4},
		{name: "A Wasm miss on the embedded store", namespace: module, target: 0.45, isEmbedded: true},
		{name: "A Wasm miss on the embedded store, with 4 connections", namespace: module, target: 0.45, isEmbedded: true, connections: 4},
		{name: "A Wasm miss with an HTTPS origin", namespace: harness.Namespace("bench", harness.CLoader(t, secure), secure)},
		{name: "A miss of a plain script", namespace: "  bench: { loader: { js: { inline: 'export const load = (key) => ({ key })' } } }\n", target: 1.03},
	} {
		t.Run(w.name, func(t *testing.T) { b.compareMisses(t, w) })
	}
	t.Run("plain scripts", b.comparePlainScripts)

	t.Logf(releaseReport, harness.CompareMethod, plainScripts, &b.table)
}

const releaseReport = `Loads, relative to release 0.5.0.
The settings are the defaults. Each loader but the plain script fetches 1 KiB from an origin that answers at once. The HTTPS origin uses HTTP/2.
CPU time includes the workers and Redis. %s

For the last two rows, both services take turns in reading one key of each of %d namespaces, which starts their workers.
Memory is then the proportional set size of the service and its workers.

%s`

type misses struct {
	name, namespace string
	target          float64
	connections     int
	isEmbedded      bool
}

func (b *releaseBench) compareMisses(t *testing.T, w misses) {
	start := func(binary string) harness.Side {
		side, address := harness.Side{Script: harness.DistinctKeys, Connections: w.connections}, harness.Embedded
		if !w.isEmbedded {
			redis := redistest.Start(t)
			address, side.RedisPID = redis.Addr, redis.PID()
		}
		server := harness.StartCocache(t, binary, address, "namespaces:\n"+w.namespace)
		side.PID, side.URL = server.PID, server.URL(harness.KeyPath("bench", "k%d-"))
		return side
	}
	b.table.CompareCPU(t, w.name+": CPU time", w.target, start(b.ours), start(b.release))
}

// settleTime lets the background work of one build's read end before the other build is timed.
const settleTime = 200 * time.Millisecond

func (b *releaseBench) comparePlainScripts(t *testing.T) {
	ours, release := startCocache(t, b.ours, tenants(plainScripts)), startCocache(t, b.release, tenants(plainScripts))
	var starts []float64
	for i := range plainScripts {
		firstRead := func(s *harness.Server) float64 {
			time.Sleep(settleTime)
			return timeRead(t, s, "t"+strconv.Itoa(i), "k", strconv.Itoa(i)).Seconds()
		}
		starts = append(starts, firstRead(ours)/firstRead(release))
	}
	b.table.Cost("A plain script: the time of its first read", 1.03, starts)
	a, c := ours.Usage().Mebibytes, release.Usage().Mebibytes
	b.table.Target("Plain scripts: memory", fmt.Sprintf("%.2f ×: %.0f MiB against %.0f MiB", a/c, a, c), "≤ 1.03 ×", a <= 1.03*c)
}
