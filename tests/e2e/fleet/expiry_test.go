package fleet_test

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// testExpiredTags expires a tag through each interface.
func (f *fleet) testExpiredTags(t *testing.T) {
	f.origin.answer("gentle/page", http.StatusOK, "0")
	expect(t, f.a, "GET gentle/keys/page.1", "", "200 0")
	for version, expire := range []func(){
		func() { expect(t, f.a, "POST gentle/tags/page/expire", "", "204") },
		func() {
			expect(t, f.a, "POST gentle/batch/expire-tags", `{"tags":["page"]}`, `200 {"items":[{"tag":"page","status":204}]}`)
		},
		func() { wantContains(t, "RESP", command(t, f.a, "TAG.EXPIRE", "gentle:page", "gentle:unused"), "2") },
		func() {
			if out := f.cli(t, "expire-tag", "gentle", "page"); strings.TrimSpace(out) != `"page": expired` {
				t.Errorf("the command prints %q", out)
			}
		},
	} {
		old, next := strconv.Itoa(version), strconv.Itoa(version+1)
		f.origin.answer("gentle/page", http.StatusOK, next)
		expire()
		wantContains(t, "explain", f.cli(t, "explain", "gentle", "page.1"), "stale-while-revalidate serves it", `"page" in gentle, expired`)
		expect(t, f.a, "GET gentle/keys/page.1", "", "200 "+old)
		servicetest.Eventually(t, "the value is renewed", func() bool { return send(t, f.a, "GET gentle/keys/page.1", "").Body == next })
	}
	if loads := len(f.origin.callsOf("gentle/page.1")); loads != 5 {
		t.Errorf("%d loads, want the first and one for each expiry", loads)
	}
	wantCounted(t, f.a, `cocache_writes_total{cocache_namespace="gentle",op="expire-tag",outcome="applied"}`)

	f.cli(t, "invalidate-tag", "gentle", "page")
	servicetest.Eventually(t, "the log has both operations", func() bool {
		history := f.cli(t, "explain", "gentle", "page.1")
		return strings.Contains(history, `tag "page" expired by`) && strings.Contains(history, `tag "page" invalidated by`)
	})
	for _, namespace := range []string{"tagged", "versioned"} {
		wantContains(t, "CLI", f.cli(t, "expire-tag", namespace, "unused"), "the effect is that of an invalidation")
	}
}
