package compat_test

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/released"
	"github.com/cocache/cocache/tests/servicetest"
)

// testFleetWithPrefixes invalidates a prefix beside a release that does not know pending prefixes.
func testFleetWithPrefixes(t *testing.T, release released.Release, currentBinary string) {
	const sweepLease, sweeps = "cocache:{}!sweep-lease", "cocache:{}!sweeps"
	server, origin := redistest.Start(t), startOrigin(t)
	old, current := start(t, release.Binary(t), server, origin), start(t, currentBinary, server, origin)
	loaded := func(key, revision string) exchange { return get("cache/keys/"+key, `"`+key+"@"+revision+`"`) }
	server.Do(t, "SET", sweepLease, "test") // keeps the prefix pending

	current.expect(loaded("p.redis", "0"))
	for _, key := range []string{"p.memory", "p.evicted", "p.reloaded", "outside", "barrier"} {
		servicetest.Eventually(t, "the release has "+key+" in L2", func() bool {
			old.expect(loaded(key, "0"))
			return strings.Contains(old.explain("cache/keys/"+key), `"next":"l2"`)
		})
	}
	// The scan cannot find this key, so only a reset removes it from the release's L2.
	if got := server.Do(t, "DEL", "cocache:{}cache:p.evicted"); got != ":1\r\n" {
		t.Fatalf("DEL of an entry = %q", got)
	}
	origin.revision.Store(1)
	current.expect(write("DELETE cache/prefixes/p.", "", ""))

	// These entries are marked as newer than the prefix, so the scan keeps them.
	current.expect(loaded("p.reloaded", "1"), loaded("p.loaded", "1"), write("PUT cache/keys/p.put", `"p.put@1"`, ""))
	origin.revision.Store(2)
	marked := "1"
	if release == released.First() { // it loads around the format of a marked entry
		marked = "2"
		if got := old.explain("cache/keys/p.loaded"); !strings.Contains(got, `"state":"newer-format"`) {
			t.Errorf("the release explains a marked entry as %s", got)
		}
	}
	old.expect(loaded("p.loaded", marked), loaded("p.put", marked))

	server.Do(t, "DEL", sweepLease)
	server.Await(t, ":0", "SCARD", sweeps)
	// The message of this write follows those of the scan.
	current.expect(write("PUT cache/keys/barrier", `"passed"`, ""))
	old.await(get("cache/keys/barrier", `"passed"`))
	old.expect(
		loaded("p.memory", "2"), loaded("p.evicted", "2"), loaded("p.redis", "2"), loaded("outside", "0"),
		loaded("p.reloaded", marked), loaded("p.loaded", marked), loaded("p.put", marked),
	)
	for _, key := range []string{"p.reloaded", "p.loaded", "p.put"} {
		current.expect(loaded(key, "1").with("Cache-Control: max-age=0"))
	}
}
