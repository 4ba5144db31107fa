//go:build linux

package tenants

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/prereq"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/released"
	"github.com/cocache/cocache/tests/servicetest"
)

var hitResults = flag.String("hit-results", "", "run the benchmark of hits with a tenant's token and write the table to this file")

// TestHitsWithAToken measures what a tenant's account costs a hit. Release 0.3.0 has no accounts.
func TestHitsWithAToken(t *testing.T) {
	prereq.OptIn(t, *hitResults != "", "-hit-results FILE")
	if *binary == "" {
		// harness.Build would use profile-guided optimization, which the release's build here does not.
		*binary = filepath.Join(t.TempDir(), "cocache-run")
		servicetest.Shell{Dir: "../../.."}.Run(t, "go", "build", "-buildvcs=false", "-pgo=off", "-o", *binary, "./cmd/cocache-run")
	}
	const rounds = 15
	load := harness.Wrk{Connections: 32, Seconds: 1}
	origin := harness.StartOrigin(t, 0, func(key string) string { return key })
	rateOf := func(binary string) func() float64 {
		i := instance{Process: servicetest.Shell{}.Start(t, binary, newFleet(t, origin, redistest.Start(t)).config)}
		_, err := i.admin("PUT", "/shop", "application/yaml", "{ plan: basic, namespaces: { data: {} } }")
		harness.Check(t, err)
		own := load
		own.Token = i.issue(t, "shop", "app")
		i.must(t, namespace{"shop", "data", own.Token}, "PUT", "/keys/item", "application/json", harness.Document("item", 1024))
		return func() float64 {
			result := own.Run(t, "http://"+i.HTTP+harness.KeyPath("data", "item"))
			if result.Errors > 0 {
				t.Fatalf("%d requests failed", result.Errors)
			}
			return result.Rate
		}
	}
	current, old := rateOf(*binary), rateOf(released.Version("0.3.0").Binary(t))
	ratios := make([]float64, rounds)
	for n := range ratios {
		ratios[n] = current() / old()
	}
	slices.Sort(ratios)

	var table harness.Table
	median := ratios[rounds/2]
	table.Target("Hits per second, relative to release 0.3.0", fmt.Sprintf("%.2f × (%.2f to %.2f)", median, ratios[0], ratios[rounds-1]), "≥ 0.95 ×", median >= 0.95)
	page := fmt.Sprintf("# Hits with a tenant's token\n\n`go test -C tests/bench ./tenants -v -run TestHitsWithAToken -hit-results HITS.md` with %s on %d %s CPUs, which the instance shares with wrk.\n"+
		"wrk reads one value of 1 KiB over %d connections, from both builds in turn. The result is the median of %d rounds of %d s, with their range.\n\n%s",
		runtime.Version(), runtime.NumCPU(), runtime.GOARCH, load.Connections, rounds, load.Seconds, &table)
	t.Log("\n" + page)
	harness.Check(t, os.WriteFile(*hitResults, []byte(page), 0o644))
}
