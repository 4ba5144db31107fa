package compat_test

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	sweepLease = "cocache:{}!sweep-lease"
	sweeps     = "cocache:{}!sweeps"
)

// loaded reads a key whose value must be from that revision of the origin.
func loaded(key, revision string) exchange { return get("cache/keys/"+key, `"`+key+"@"+revision+`"`) }

// testPendingPrefixes restores a record of prefixes that no scan has served, and the marked entries.
// The other build must honor that record, add to it, and complete the scan.
func testPendingPrefixes(t *testing.T, writerBinary, readerBinary string) {
	server, restore := startRestorable(t)
	server.Do(t, "SET", sweepLease, "test") // keeps the prefixes pending
	writer := start(t, writerBinary, server, startOrigin(t))
	writer.expect(loaded("p.obsolete", "0"), loaded("p.unread", "0"), loaded("q.obsolete", "0"), loaded("outside", "0"))
	writer.origin.revision.Store(1)
	writer.expect(write("DELETE cache/prefixes/p.", "", ""), loaded("p.marked", "1"))

	restored := restore()
	reader := start(t, readerBinary, restored, startOrigin(t))
	reader.origin.revision.Store(2)
	kept := []exchange{loaded("p.marked", "1"), loaded("outside", "0"), loaded("p.obsolete", "2")}
	reader.expect(kept...)
	reader.expect(loaded("q.obsolete", "0"), write("DELETE cache/prefixes/q.", "", ""), loaded("q.obsolete", "2"))

	const unread = "cocache:{}cache:p.unread"
	if got := restored.Do(t, "EXISTS", unread); got != ":1\r\n" {
		t.Fatalf("before the scan, EXISTS of an obsolete entry = %q", got)
	}
	restored.Do(t, "DEL", sweepLease)
	restored.Await(t, ":0", "SCARD", sweeps)
	if got := restored.Do(t, "EXISTS", unread); got != ":0\r\n" {
		t.Errorf("after the scan, EXISTS of an obsolete entry = %q", got)
	}

	// The first build reads what the scan has left. A load would return revision 3.
	back := start(t, writerBinary, restored, startOrigin(t))
	back.origin.revision.Store(3)
	back.expect(append(kept, loaded("q.obsolete", "2"), loaded("p.unread", "3"))...)
}

// testPrefixFrames checks that a prefix reaches the L2 of another build before any scan, and without a reset.
func testPrefixFrames(t *testing.T, writerBinary, readerBinary string) {
	server, origin := redistest.Start(t), startOrigin(t)
	server.Do(t, "SET", sweepLease, "test")
	checkSteps(t, start(t, writerBinary, server, origin), start(t, readerBinary, server, origin), []step{
		{write("PUT cache/keys/k", `"one"`, ""), get("cache/keys/k", `"one"`)},
		{write("DELETE cache/prefixes/k", "", ""), loaded("k", "0")},
		{write("PUT cache/keys/k", `"two"`, ""), get("cache/keys/k", `"two"`)},
	})
}

// testFleetWithPrefixes invalidates a prefix beside a release, which need not know pending prefixes.
func testFleetWithPrefixes(t *testing.T, release released.Release, currentBinary string) {
	server, origin := redistest.Start(t), startOrigin(t)
	old, current := start(t, release.Binary(t), server, origin), start(t, currentBinary, server, origin)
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
