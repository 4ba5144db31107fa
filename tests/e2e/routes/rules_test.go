package routes_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// unchangedAPI sends no-cache, and numbers its reads.
func unchangedAPI(t *testing.T) string {
	var reads atomic.Int32
	return inFrontOf(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-cache")
		_, _ = fmt.Fprintf(w, "%s %s read %d", r.Method, r.RequestURI, reads.Add(1)) //nolint:gosec // no browser reads it
	})
}

// expectHits reads URLs, of which those that start with "!" must be misses.
func (in *instance) expectHits(urls string, headers ...string) {
	in.t.Helper()
	for text := range strings.FieldsSeq(urls) {
		target, miss := strings.CutPrefix(text, "!")
		if r := in.expect("GET "+target, http.StatusOK, "", headers...); isHit(r) == miss {
			in.t.Errorf("%s: %s", text, r.Header.Get("Cache-Status"))
		}
	}
}

const productRoutes = `routes:
  - { path: /products, namespace: site, ttl: { override: 5m }, tags: [products], query: { ignore: ["utm_*"], sort: true } }
  - { path: "/products/{id}", namespace: site, ttl: { override: 5m }, tags: ["product:{id}"], invalidates: [products, "product:{id}"] }
  - { path: "/u/{name}", key: "/users/{name}", namespace: site, ttl: { override: 5m }, tags: ["user:{name}"] }
`

func TestTagsOfRoutes(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+productRoutes+unchangedAPI(t))
	in.expectHits("!/products !/products?a=1 !/products/1 !/products/%31?fields=price !/products/2 !/u/a%20b /products /products/1")
	in.expect("PATCH /products/1", http.StatusOK, "PATCH")
	in.expectHits("!/products !/products?a=1 !/products/1 !/products/%31?fields=price /products/2 /u/a%20b")
	in.call("DELETE", "site/tags/"+url.PathEscape("user:a b"), "")
	in.expectHits("!/u/a%20b /products")

	in.call("DELETE", "site/prefixes/"+url.PathEscape("/products?"), "")
	in.expectHits("!/products !/products?a=1 /products/2")
}

func TestKeyAPIAppliesTheRules(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+productRoutes+unchangedAPI(t))
	key := "site/keys/" + url.PathEscape("/products?b=2&utm_source=x&a=1")
	if got := in.call("GET", key, ""); got != "GET /products?a=1&b=2 read 1" {
		t.Errorf("the key API read %q", got)
	}
	in.call("GET", "site/keys/"+url.PathEscape("/users/ada"), "")
	in.expectHits("/products?a=1&b=2 /products?utm_id=1&b=2&a=1 /u/ada")
	if got := in.call("GET", key+"/explain", ""); !strings.Contains(got, `"state":"value"`) || !strings.Contains(got, `"products"`) {
		t.Errorf("explain says %s", got)
	}
	in.call("DELETE", key, "")
	in.call("DELETE", "site/tags/user:ada", "")
	in.expectHits("!/products?a=1&b=2 !/u/ada")

	in.call("PUT", key, `"put"`)
	in.expect("GET /products?a=1&b=2", http.StatusOK, "put")
	in.expect("DELETE /products/1", http.StatusOK, "")
	in.expectHits("!/products?a=1&b=2")
}

func TestPathInvalidatesEachHostsForm(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+unchangedAPI(t)+`routes:
  - { host: a.test, path: /, namespace: site, pass-host: true, ttl: { override: 5m }, query: { sort: true } }
  - { host: b.test, path: /, namespace: site, pass-host: true, ttl: { override: 5m }, query: { only: b } }
`)
	for range 2 {
		in.expectHits("!/p?b=1&a=1 /p?a=1&b=1", "Host: a.test")
		in.expectHits("!/p?b=1&a=1 /p?b=1", "Host: b.test")
		in.call("DELETE", "site/keys/"+url.PathEscape("/p?b=1&a=1"), "")
	}
}

func TestReloadedRulesApplyAtOnce(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+unchangedAPI(t)+"routes: [{ path: /, namespace: site, ttl: { override: 5m }, tags: old }]\n")
	in.expectHits("!/a /a")
	in.sections = strings.Replace(in.sections, "tags: old", "tags: new, query: { sort: true }", 1)
	_, err := in.host.Reload(t.Context(), false)
	check(t, err)
	in.call("GET", "site/keys/"+url.PathEscape("/b?y&x"), "")
	in.expectHits("!/a /a /b?x&y")
	in.call("DELETE", "site/tags/new", "")
	in.expectHits("!/a !/b?x&y")
}

func TestPurge(t *testing.T) {
	t.Parallel()
	in := start(t, strings.Replace(listeners, "' }", "', trusted-proxies: 127.0.0.0/8 }", 1)+embedded+unchangedAPI(t)+`routes:
  - { host: a.test, path: /, namespace: site, pass-host: true, ttl: { override: 5m }, query: { sort: true }, purge: [127.0.0.1/32, 10.0.0.0/8] }
  - { host: b.test, path: /, namespace: site, pass-host: true, ttl: { override: 5m } }
`)
	_, port, _ := strings.Cut(in.proxy, ":")
	a, b := "Host: a.test:"+port, "Host: b.test"
	in.expectHits("!/news/1?a&b !/news/2 !/about", a)
	in.expectHits("!/news/2", b)

	for _, forwarded := range []string{"X-Forwarded-For: 192.0.2.1", "X-Forwarded-For: 10.0.0.1, 192.0.2.1", "X-Forwarded-For: unknown", "Forwarded: for=192.0.2.1"} {
		in.expect("PURGE /about", http.StatusForbidden, "purge-forbidden", a, forwarded)
	}
	in.expect("PURGE /(about|news)", http.StatusBadRequest, "a prefix that ends in", a, "X-Purge-Method: regex")
	in.expect("PURGE /news/1?b&a", http.StatusOK, "", a, "X-Forwarded-For: 10.0.0.1")
	in.expectHits("!/news/1?a&b /news/2 /about", a)

	in.expect("PURGE /news/.*", http.StatusOK, "", "Host: a.test", "X-Purge-Method: regex")
	in.expectHits("!/news/1?a&b !/news/2 /about", a)
	in.expectHits("/news/2", b)
	if r := servicetest.Do(t, in.proxy, "PURGE /other", "", b); !strings.HasPrefix(r.Body, "PURGE /other") {
		t.Errorf("without purge, the origin did not answer: %d %s", r.Status, r.Body)
	}
}

func TestKeyTemplateHasALimit(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+unchangedAPI(t)+`routes: [{ path: "/{i}", key: "/`+strings.Repeat("{i}", 100)+`", namespace: site }]`+"\n")
	in.expect("GET /x", http.StatusOK, "GET /xxx")
	in.expect("GET /"+strings.Repeat("x", 2000), http.StatusBadRequest, "exceeds the limit of 131072 bytes")
}

func TestRollbackBringsNoResponseBack(t *testing.T) {
	t.Parallel()
	for before, after := range map[string]string{"tags: t, invalidates: t": "tags: u, invalidates: u", "tags: t": "tags: t, query: { sort: true }"} {
		sections := listeners + embedded + unchangedAPI(t) + "routes: [{ path: /, namespace: site, ttl: { override: 5m }, "
		in := start(t, sections+before+" }]\n")
		reload := func(rules string) {
			in.sections = sections + rules + " }]\n"
			_, err := in.host.Reload(t.Context(), false)
			check(t, err)
		}
		in.expectHits("!/a?y&x /a?y&x")
		reload(after)
		in.expect("PUT /a/1", http.StatusOK, "")
		in.call("DELETE", "site/keys/"+url.PathEscape("/a?y&x"), "")
		reload(before)
		in.expectHits("!/a?y&x")
	}
}
