package routes_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestTagsCoverOtherSpellingsOfAnID(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+productRoutes+unchangedAPI(t))
	const all = "!/products/2 !/products/02 !/products/+2"
	in.expectHits(all + " !/products/20")
	in.call("DELETE", "site/tags/product:2", "")
	in.expectHits(all)
	in.expect("PATCH /products/002", http.StatusOK, "PATCH")
	in.expectHits(all + " /products/20")
	in.call("DELETE", "site/tags/product:02", "") // as a text column would give it
	in.expectHits("!/products/02 /products/2")
}

func TestWriteWithAnotherFinalSlash(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+unchangedAPI(t)+productRoutes+`  - { path: "/a/{id}/", namespace: site, ttl: { override: 5m }, tags: "a:{id}", invalidates: "a:{id}" }
  - { path: /, namespace: site, ttl: { override: 5m }, tags: other, invalidates: other }
  - { path: /plain, namespace: site, ttl: { override: 5m } }
`)
	in.expectHits("!/products/2?x !/products/3 !/a/1/ !/plain/1 !/other")
	in.expect("PATCH /products/2/", http.StatusOK, "PATCH")
	in.expect("PATCH /plain/1/", http.StatusOK, "PATCH")
	in.expectHits("!/products/2?x /products/3 !/plain/1")
	in.expect("PATCH /a/2/", http.StatusOK, "PATCH")
	in.expectHits("/other /a/1/")
	in.expect("PATCH /a/1", http.StatusOK, "PATCH")
	in.expectHits("!/a/1/")
}

func TestExplainSaysWhoCannotUseAKey(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+productRoutes+unchangedAPI(t))
	in.expectHits("!/products/1")
	for key, want := range map[string]string{
		"/products/1":          "other values of Accept, Accept-Language or Origin",
		"products/1":           "it must be a path",
		"http://a.test/orders": `"next":"error"`,
	} {
		if got := in.call("GET", "site/keys/"+url.PathEscape(key)+"/explain", ""); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", key, got, want)
		}
	}
}
