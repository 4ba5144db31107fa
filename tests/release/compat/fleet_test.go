package compat_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// testFleet runs two builds on one Redis, as during a rolling upgrade.
func testFleet(t *testing.T, writerBinary, readerBinary string) {
	redis, origin := redistest.Start(t), startOrigin(t)
	writer, reader := start(t, writerBinary, redis, origin), start(t, readerBinary, redis, origin)
	checkSharedLeases(t, writer, reader)
	checkInvalidations(t, writer, reader)
}

func checkSharedLeases(t *testing.T, writer, reader instance) {
	shared := get("cache/keys/held-1", `"held-1@0"`)
	reader.takeLease(shared)
	waitShared := writer.background(shared)
	servicetest.Eventually(t, "the second read is in flight", func() bool {
		return strings.Contains(writer.explain("cache/keys/held-1"), `"readers":1`)
	})

	waitInvalidated := reader.takeLease(get("cache/keys/held-2", `"held-2@0"`))
	writer.origin.revision.Store(1)
	writer.expect(write("DELETE cache/keys/held-2", "", ""))

	writer.origin.release()
	waitShared()
	waitInvalidated()
	if calls := writer.origin.calls.Load(); calls != 2 {
		t.Errorf("the origin got %d requests for two keys", calls)
	}
	// The load that began before the invalidation was stored in neither tier.
	writer.expect(get("cache/keys/held-2", `"held-2@1"`))
	reader.expect(get("cache/keys/held-2", `"held-2@1"`))
}

var resetSeries = regexp.MustCompile(`(?m)^cocache_resets_total.*`)

// step is a write and a read of the key "k". Each leaves an entry in the reader's L2 that the next
// write to that key must remove.
type step struct{ write, read exchange }

func checkInvalidations(t *testing.T, writer, reader instance) {
	checkSteps(t, writer, reader, []step{
		{write("PUT cache/keys/k", `"one"`, ""), get("cache/keys/k", `"one"`)},
		{write("DELETE cache/keys/k", "", ""), get("cache/keys/k", `"k@1"`)},
		{write("PUT cache/keys/k", compressible, ""), get("cache/keys/k", compressible)},
		{exchange{request: "POST cache/batch/invalidate", body: `{"keys":["j","k"]}`, status: 200}, get("cache/keys/k", `"k@1"`)},
		{write("PUT versioned-cache/keys/k", `"one"`, "Cocache-Version: 1"), get("versioned-cache/keys/k", `"one"`)},
		{write("DELETE versioned-cache/keys/k", "", "Cocache-Version: 2"), get("versioned-cache/keys/k", `"k@1"`)},
		{write("PUT store/keys/k", `"one"`, ""), get("store/keys/k", `"one"`)},
		{write("DELETE store/keys/k", "", ""), absent("store/keys/k")},
		{write("PUT versioned-store/keys/k", `"one"`, "Cocache-Version: 1"), get("versioned-store/keys/k", `"one"`)},
		{write("PUT versioned-store/keys/k", `"two"`, "Cocache-Version: 2"), get("versioned-store/keys/k", `"two"`)},
		{write("PUT set-store/sets/k/members/one", "", ""), get("set-store/sets/k", `"one"`)},
		{write("PUT set-store/sets/k/members/two", "", ""), get("set-store/sets/k", `"two"`)},
	})

	writer.origin.revision.Store(2)
	writer.admin("POST /admin/v1/namespaces/cache/invalidate-all")
	reader.await(get("cache/keys/k", `"k@2"`))
}

func checkSteps(t *testing.T, writer, reader instance, steps []step) {
	resets := func() []string { return resetSeries.FindAllString(reader.admin("GET /metrics"), -1) }
	before := resets()
	for _, step := range steps {
		writer.expect(step.write)
		namespace, _, _ := strings.Cut(strings.TrimPrefix(step.read.request, "GET "), "/")
		servicetest.Eventually(t, "the reader's L2 has the result of "+step.write.request, func() bool {
			_, err := reader.try(step.read)
			return err == nil && strings.Contains(reader.explain(namespace+"/keys/k"), `"next":"l2"`)
		})
	}
	// An unreadable message also removes local entries, by clearing all of L2.
	if after := resets(); len(before) == 0 || !slices.Equal(before, after) {
		t.Errorf("the reader cleared its L2 instead of applying the messages:\nbefore %q\nafter %q", before, after)
	}
}
