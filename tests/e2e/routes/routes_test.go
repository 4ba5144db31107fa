package routes_test

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const everyType = `
namespaces:
  echo:
    cache-control: max-age=60
    loader:
      js:
        isolation: trusted
        inline: |
          export function load(key) {
            if (key === "broken") throw new Error("db.internal is down")
            return key === "none" ? null : { key }
          }
  orders: { type: store }
  tags: { type: set-store }
  view: { type: join, left: orders, right: echo, on: { pointer: /user } }
  limited: { type: store, rate-limit: { per-second: 1 } }
`

func TestEveryTypeOfNamespace(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+everyType+`
routes:
  - { path: /, namespace: echo }
  - { path: "/users/{id}", namespace: echo, key: "{id}" }
  - { path: "/orders/{id}", namespace: orders, key: "order:{id}" }
  - { path: "/orders/{id}/full", namespace: view, key: "order:{id}" }
  - { path: "/tags/{id}", namespace: tags, key: "{id}" }
  - { path: /limited, namespace: limited }
`)
	in.call("PUT", "orders/keys/order:1", `{"user":"7"}`)
	in.call("PUT", "tags/sets/a", `{"members":["y","x"]}`)

	first := in.expect("GET /users/a%2Fb?ignored", 200, `{"key":"a/b"}`)
	expectHeaders(t, first, map[string]string{"Content-Type": "application/json", "Cache-Control": "max-age=60"})
	in.expect("GET /users/a%2Fb", 304, "", "If-None-Match: "+first.Header.Get("ETag"))
	if hit := in.expect("GET /users/a%2Fb", 200, "a/b", "Cache-Control: no-cache"); !isHit(hit) {
		t.Errorf("an anonymous client forced a load: %s", hit.Header.Get("Cache-Status"))
	}
	in.expect("HEAD /users/uncached", 200, "")
	in.expect("GET /users/none", 404, "key-not-found")
	in.expect("GET /orders/1", 200, `{"user":"7"}`)
	in.expect("GET /orders/1/full", 200, `{"key":"7"}`)
	in.expect("GET /tags/a", 200, `["x","y"]`)
	in.expect("GET /tags/empty", 200, `[]`)
	expectHeaders(t, in.expect("DELETE /orders/1", 405, "read-only"), map[string]string{"Allow": "GET, HEAD"})
	in.expect("OPTIONS /orders/1", 405, "cors.origins", "Origin: https://a.test", "Access-Control-Request-Method: GET")

	// The API's paths and its Authorization header belong to the application here.
	in.expect("GET /v1/namespaces?a=%41", 200, `{"key":"/v1/namespaces?a=%41"}`, "Authorization: Bearer unknown")
	in.expect("GET /metrics", 200, `{"key":"/metrics"}`)

	if failed := in.expect("GET /users/broken", 502, "loader-failed"); strings.Contains(failed.Body, "db.internal") {
		t.Errorf("the response quotes the loader: %s", failed.Body)
	}
	servicetest.Eventually(t, "the rate limit applies", func() bool {
		r := servicetest.Do(t, in.proxy, "GET /limited", "")
		return r.Status == http.StatusTooManyRequests && r.Header.Get("Retry-After") != ""
	})
	if metrics := servicetest.Do(t, in.api, "GET /metrics", "").Body; !regexp.MustCompile(`requests_total\{.*"route".*\} 1\n`).MatchString(metrics) {
		t.Error("the metrics do not count the routes' requests")
	}
}

func TestHostsAndReloads(t *testing.T) {
	t.Parallel()
	const base = "listen: { proxy: { address: '127.0.0.1:0', hosts: [dev.test] } }\n" + embedded + everyType
	in := start(t, base+"routes: [{ host: a.test, path: /a, namespace: echo }]")
	in.expect("GET /a", 200, `"/a"`, "Host: A.test:8000")
	in.expect("GET /b", 404, "no route", "Host: a.test")
	in.expect("GET /a", 421, "misdirected-host")
	in.expect("GET /a", 421, "misdirected-host", "Host: b.test", "X-Forwarded-Host: a.test")

	in.sections = base + "routes: [{ path: /b, namespace: echo }]"
	_, err := in.host.Reload(t.Context(), false)
	check(t, err)
	in.expect("GET /b", 200, `"/b"`)
	in.expect("GET /b", 200, `"/b"`, "Host: dev.test")
	in.expect("GET /a", 421, "listen.proxy.hosts", "Host: a.test")

	in.sections = base + "routes: [{ path: /c, namespace: echo }, { path: /c, namespace: orders }]"
	if _, err := in.host.Reload(t.Context(), false); err == nil || !strings.Contains(err.Error(), "ambiguous route") {
		t.Errorf("reload: %v; want an ambiguous route", err)
	}
	in.expect("GET /b", 200, `"/b"`)
}

func TestRequestsStayInsideTheirRoute(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	in := start(t, listeners+embedded+"routes: [{ path: /public, namespace: site }]\n"+inFrontOf(t, func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		_, _ = io.WriteString(w, "upgrade="+r.Header.Get("Upgrade")+".")
	}))
	for _, path := range []string{"/public/../admin", "/public/%2e%2E/admin", "/public/..%2Fadmin", "/public/..%5Cadmin", "/public/..;/admin"} {
		in.expect("GET "+path, 400, "segment")
	}
	in.expect("GET /publicity", 404, "no route")
	if n := requests.Load(); n != 0 {
		t.Errorf("the origin got %d requests", n)
	}
	in.expect("POST /public", 200, "upgrade=.", "Connection: Upgrade", "Upgrade: h2c")
}

func TestCORS(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+`
routes:
  - { path: /, namespace: site }
  - { path: /open, namespace: site, cors: { origins: "*" } }
  - { path: /app, namespace: site, cors: { origins: [https://a.test, https://b.test], credentials: true } }
`+inFrontOf(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "https://origin.test")
		w.Header().Set("Cache-Control", "max-age=600")
		w.Header().Set("X-Total-Count", "3")
	}))
	const allow = "Access-Control-Allow-Origin"
	preflight := []string{"Access-Control-Request-Method: PATCH", "Access-Control-Request-Headers: authorization", "Origin: https://a.test"}
	expectHeaders(t, in.expect("OPTIONS /", 200, "", preflight...), map[string]string{allow: "https://origin.test"})
	expectHeaders(t, in.expect("GET /open", 200, "", "Origin: https://a.test"), map[string]string{allow: "*", "Access-Control-Expose-Headers": "*"})
	expectHeaders(t, in.expect("OPTIONS /app", 204, "", preflight...), map[string]string{allow: "https://a.test",
		"Access-Control-Allow-Methods": "PATCH", "Access-Control-Allow-Headers": "authorization", "Access-Control-Allow-Credentials": "true"})
	expectHeaders(t, in.expect("OPTIONS /app", 403, "cors.origins", preflight[0], "Origin: https://c.test"), map[string]string{allow: ""})

	// The first request fills the cache, and each later one still gets its own answer.
	for origin, want := range map[string]string{"https://a.test": "https://a.test", "https://b.test": "https://b.test", "https://c.test": "", "null": ""} {
		r := in.expect("GET /app", 200, "", "Origin: "+origin)
		expectHeaders(t, r, map[string]string{allow: want, "Vary": "Origin"})
		if exposed := r.Header.Get("Access-Control-Expose-Headers"); strings.Contains(exposed, "X-Total-Count") != (want != "") {
			t.Errorf("%s may read %q", origin, exposed)
		}
	}
}

func TestAccessLog(t *testing.T) {
	t.Parallel()
	const routes = embedded + everyType + "routes: [{ path: /, namespace: echo }]"
	for settings, client := range map[string]string{"": "127.0.0.1", "trusted-proxies: [127.0.0.0/8]": "192.0.2.2"} {
		in := start(t, "listen: { proxy: { address: '127.0.0.1:0', access-log: true, "+settings+" } }\n"+routes)
		in.expect("GET /a%0Ab?secret", 200, "", "X-Forwarded-For: 192.0.2.1, 192.0.2.2", "X-Request-Id: r1")
		in.stop()
		want := `msg=request client=` + client + ` method=GET host=\S+ path=/a%0Ab status=200 bytes=23 took=\S+ namespace=echo cache=".*stored.*" requestId=r1\n`
		if log := in.log.String(); !regexp.MustCompile(want).MatchString(log) || strings.Contains(log, "secret") {
			t.Errorf("the log lacks %s, or has the query", want)
		}
	}
}
