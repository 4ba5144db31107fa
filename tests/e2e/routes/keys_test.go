package routes_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const siteKeys = "/v1/namespaces/site/keys/"

func (in *instance) expectKeyStatus(method, key string, status int) {
	in.t.Helper()
	if r := servicetest.Do(in.t, in.api, method+" "+siteKeys+url.PathEscape(key), ""); r.Status != status {
		in.t.Errorf("%s %q: got %d %s, want %d", method, key, r.Status, r.Body, status)
	}
}

func TestPathInvalidatesAllHosts(t *testing.T) {
	t.Parallel()
	var version atomic.Int32
	site := inFrontOf(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "max-age=600")
		_, _ = fmt.Fprintf(w, "%s v%d", r.Host, version.Load())
	})
	in := start(t, listeners+embedded+site+"routes: [{ host: '*.test', path: /, namespace: site }]")
	in.sections = listeners + embedded + site + "routes: [{ host: '*.test', path: /, namespace: site, pass-host: true }]"
	_, err := in.host.Reload(t.Context(), false)
	check(t, err)
	expect := func(a, b string) {
		t.Helper()
		in.expect("GET /p/40", 200, "a.test "+a, "Host: A.test:80")
		in.expect("GET /p/40", 200, "b.test:8000 "+b, "Host: b.test:8000")
	}
	expect("v0", "v0")
	version.Store(1)
	in.expectKeyStatus("DELETE", "/p/4", 204)
	expect("v0", "v0")
	in.expectKeyStatus("DELETE", "/p/40", 204)
	expect("v1", "v1")
	version.Store(2)
	in.expectKeyStatus("DELETE", "a.TEST:443/p/40", 204)
	expect("v2", "v1")
	in.expectKeyStatus("GET", "a.test/p/40", 200)
	in.expectKeyStatus("DELETE", "http://a.test/p/40", 400)
}

func TestRuleInvalidatesAllHosts(t *testing.T) {
	t.Parallel()
	t.Run("key", func(t *testing.T) { testRuleInvalidates(t, `key: "/users/{id}"`, "/users/7") })
	t.Run("prefix", func(t *testing.T) { testRuleInvalidates(t, `prefix: "/users/{id}/"`, "/users/7/orders?page=2") })
}

func testRuleInvalidates(t *testing.T, rule, path string) {
	t.Parallel()
	pg := pgtest.Start(t, "wal_level=logical")
	pg.Exec(t, schema)
	var version atomic.Int32
	site := inFrontOf(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, version.Load()) })
	site = strings.Replace(site, "loader:", "ttl: 10m, invalidate-on: [{ database: main, table: users, "+rule+" }], loader:", 1)
	in := start(t, listeners+embedded+database(pg)+site+"routes: [{ path: /, namespace: site, pass-host: true }]")
	for want := range 3 { // a new slot invalidates everything once, which could explain one round
		servicetest.Eventually(t, "the new response is cached", func() bool {
			r := servicetest.Do(t, in.proxy, "GET "+path, "")
			return isHit(r) && r.Body == strconv.Itoa(want)
		})
		version.Add(1)
		pg.Exec(t, "update users set org = org + 1 where id = 7")
	}
}

func TestMistypedKeysAreRefused(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+"routes: [{ path: /, namespace: site }]\n"+inFrontOf(t, func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the origin was asked for %s on %s", r.RequestURI, r.Host)
	}))
	for _, key := range []string{"p/1", "p", "http://a.test/p/1", "/p 1", "/p#1"} {
		in.expectKeyStatus("GET", key, 400)
		in.expectKeyStatus("DELETE", key, 400)
	}
	in.expectKeyStatus("DELETE", "/echo/%C3%A9", 204)
}

func TestCommonCredentialsAreNotShared(t *testing.T) {
	t.Parallel()
	site := inFrontOf(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, "for %s.", r.Header.Get(r.URL.RawQuery))
	})
	in := start(t, listeners+embedded+strings.Replace(site, "loader:", "ttl: 10m, loader:", 1)+
		"routes: [{ path: /, namespace: site }, { path: /keyed, namespace: site, credentials: key }]")
	for _, name := range []string{"X-Api-Key", "api_key", "Apikey", "X-Auth-Token", "X-Access-Token", "Private-Token", "X-Goog-Api-Key",
		"Ocp-Apim-Subscription-Key", "Remote-User", "X-Auth-Request-Email", "Cf-Access-Jwt-Assertion", "X-Amzn-Oidc-Identity", "X-User-Id"} {
		for _, path := range []string{"/me?", "/keyed?"} {
			in.expect("GET "+path+name, 200, "for alice.", name+": alice")
			in.expect("GET "+path+name, 200, "for bob.", name+": bob")
			in.expect("GET "+path+name, 200, "for .")
		}
	}
	in.expect("GET /page", 200, "for .")
	if r := in.expect("GET /page", 200, "for .", "Sec-Fetch-User: ?1", "Idempotency-Key: 1", "X-User-Agent: app"); !isHit(r) {
		t.Errorf("ordinary headers count as credentials: %s", r.Header.Get("Cache-Status"))
	}
}
