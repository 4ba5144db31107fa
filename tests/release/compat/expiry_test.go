package compat_test

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/decoy"
	"github.com/cocache/cocache/tests/support/servicetest"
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

// gracedNamespace serves expired values while it loads "renewed". All its reads go to Redis.
const gracedNamespace = `  graced:
    tags: true
    stale-while-revalidate: 1h
    local: { enabled: false }
    lease-ttl: 10m
    loads: { timeout: 5m }
    loader: { js: { inline: 'export const load = () => "renewed"' }, limits: { timeout: 5m } }
`

func putTagged(key string) exchange {
	return write("PUT graced/keys/"+key, `"stored"`, "Cocache-Tags: t")
}

var expireTag = write("POST graced/tags/t/expire", "", "")

// wantExpired checks that a key's value is served once more, which an invalidation would prevent, and is then renewed.
func (i instance) wantExpired(key string) {
	i.t.Helper()
	i.expect(get("graced/keys/"+key, `"stored"`))
	i.await(get("graced/keys/"+key, `"renewed"`))
}

// testExpiredTags has one build expire a tag twice, and store entries before, between and after. The other reads
// those, and adds a third record to the tag.
func testExpiredTags(t *testing.T, writerBinary, readerBinary string) {
	server := redistest.Start(t)
	config := servicetest.WriteFile(t, t.TempDir(), "config.yaml", servicetest.ReadFile(t, "testdata/variants.yaml")+gracedNamespace)
	env := []string{"REDIS=" + server.Addr, "ORIGIN=http://" + decoy.Address(t)}
	writer, reader := launch(t, writerBinary, config, env...), launch(t, readerBinary, config, env...)
	writer.running.AwaitReady(t)
	reader.running.AwaitReady(t)

	writer.expect(putTagged("before"), expireTag, putTagged("between"), expireTag, putTagged("after"))
	reader.wantExpired("before")
	reader.wantExpired("between")
	if got := reader.explain("graced/keys/after"); !strings.Contains(got, `"next":"l1"`) {
		t.Errorf("an entry that is newer than the expiry is no hit: %s", got)
	}
	reader.expect(expireTag)
	writer.wantExpired("after")
}

// testExpiredTagsInRegions checks that one build takes the other's record in the region log for an expiry.
func testExpiredTagsInRegions(t *testing.T, sourceBinary, followerBinary string) {
	eu, us := newRegion(t, "eu"), newRegion(t, "us")
	eu.namespaces, us.namespaces = gracedNamespace, gracedNamespace
	source, follower := startRegions(t, eu, us, sourceBinary, followerBinary)
	follower.expect(putTagged("k"))
	position := source.expect(expireTag).Header.Get("Cocache-Position")
	follower.expect(absent("keyed/keys/k").with("Cocache-Position: " + position)) // such a read accepts no expired value
	follower.wantExpired("k")
}
