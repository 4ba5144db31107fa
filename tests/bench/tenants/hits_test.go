//go:build linux

package tenants

import (
	"flag"
	"testing"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var compareRelease = flag.Bool("compare-release", false, "compare hits with a tenant's token with those of releases 0.3.0 and 0.6.0")

// TestHitsWithAToken measures what a tenant's account costs a hit. Release 0.3.0 has no accounts.
func TestHitsWithAToken(t *testing.T) {
	prereq.OptIn(t, *compareRelease, "-compare-release")
	if *binary == "" {
		*binary = harness.Build(t)
	}
	origin := harness.StartOrigin(t, 0, func(key string) string { return key })
	start := func(binary string) harness.Side {
		i := instance{Process: servicetest.Shell{}.Start(t, binary, newFleet(t, origin, redistest.Start(t)).config)}
		_, err := i.admin("PUT", "/shop", "application/yaml", "{ plan: basic, namespaces: { data: {} } }")
		harness.Check(t, err)
		token := i.issue(t, "shop", "app")
		i.must(t, namespace{"shop", "data", token}, "PUT", "/keys/item", "application/json", harness.Document("item", 1024))
		return harness.Side{PID: i.PID(), URL: "http://" + i.HTTP + harness.KeyPath("data", "item"), Token: token}
	}
	var table harness.Table
	table.Compare(t, "Hits per second, relative to release 0.3.0", 0.95, start(*binary), start(released.Version("0.3.0").Binary(t)))
	table.Compare(t, "Hits per second, relative to release 0.6.0", 1.1, start(*binary), start(released.Version("0.6.0").Binary(t)))
	t.Logf("The value has 1 KiB. %s\n\n%s", harness.CompareMethod, &table)
}
