package compat_test

import (
	"testing"

	"github.com/cocache/cocache/tests/redistest"
)

// testExpiryInMixedFleet checks that a release without expiries takes one for an invalidation, and that
// both builds share the tag's entries afterwards.
func testExpiryInMixedFleet(t *testing.T, oldBinary, currentBinary string) {
	server, origin := redistest.Start(t), startOrigin(t)
	old, current := startWithTags(t, oldBinary, server, origin), startWithTags(t, currentBinary, server, origin)
	checkSteps(t, current, old, []step{
		{write("PUT cache/keys/k", `"one"`, "Cocache-Tags: t"), get("cache/keys/k", `"one"`)},
		{write("POST cache/tags/t/expire", "", ""), get("cache/keys/k", `"k@0"`)},
	})
	checkSteps(t, old, current, []step{{write("PUT cache/keys/k", `"two"`, "Cocache-Tags: t"), get("cache/keys/k", `"two"`)}})

	ticket := old.ticket("cache/keys/overtaken")
	current.expect(write("POST cache/tags/t/expire", "", ""))
	old.expect(exchange{"POST cache/keys/overtaken/fill", "1", ticket + "\nCocache-Tags: t", 409, `"fill-refused"`})

	current.expect(write("PUT cache/keys/k", `"three"`, "Cocache-Tags: t"), get("cache/keys/k", `"three"`))
	checkSteps(t, old, current, []step{{write("DELETE cache/tags/t", "", ""), get("cache/keys/k", `"k@0"`)}})
}

// testExpiryInOlderRegion checks that a region without expiries invalidates the tag, and sweeps nothing.
func testExpiryInOlderRegion(t *testing.T, oldBinary, currentBinary string) {
	source, follower := startRegions(t, newRegion(t, "eu"), newRegion(t, "us"), currentBinary, oldBinary)
	const sweeps = `cocache_region_sweeps_total{peer="eu"}`
	atStart := follower.metric(sweeps) // a region that has no cursor yet sweeps once
	follower.expect(write("PUT tagged/keys/k", `"stored"`, "Cocache-Tags: t"), write("PUT tagged/keys/kept", `"stored"`, "Cocache-Tags: other"))
	position := source.expect(write("POST tagged/tags/t/expire", "", "")).Header.Get("Cocache-Position")
	follower.expect(absent("tagged/keys/k").with("Cocache-Position: "+position), get("tagged/keys/kept", `"stored"`))
	if got := follower.metric(sweeps); got != atStart {
		t.Errorf("%v sweeps, want %v", got, atStart)
	}
}
