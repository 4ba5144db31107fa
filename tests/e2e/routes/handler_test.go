package routes_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// handlerBehind returns a namespace whose fetch handler passes its path to an origin, and returns the response.
func handlerBehind(t *testing.T, origin http.HandlerFunc) string {
	server := httptest.NewServer(origin)
	t.Cleanup(server.Close)
	script := fmt.Sprintf(`export default { fetch: (request) => fetch(%q + new URL(request.url).pathname) }`, server.URL)
	return fmt.Sprintf("namespaces: { app: { tags: true, lease-ttl: 20s, loader: { js: { inline: '%s', isolation: trusted }, limits: { timeout: 20s },"+
		" allow: { http: %q, networks: 127.0.0.0/8 } } } }\n", script, server.URL)
}

func TestRouteParameterCannotReachAnotherPathOfAHandler(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+`routes: [{ path: "/u/{id}", key: "/users/{id}", namespace: app }]`+"\n"+
		handlerBehind(t, func(w http.ResponseWriter, r *http.Request) { _, _ = fmt.Fprint(w, r.RequestURI) }))
	in.expect("GET /u/a%20b?ignored=%2F", http.StatusOK, "/users/a%20b")
	for _, id := range []string{"7%2Fsecrets", "7%3fadmin=1", "7%252Fsecrets", "7%23", "7%5Csecrets"} {
		in.expect("GET /u/"+id, http.StatusBadRequest, "")
	}
}

func TestRouteWithAKeyDoesNotServeAnotherPathsEntry(t *testing.T) {
	t.Parallel()
	for _, script := range []string{"export default { fetch: (r) => new Response(r.url) }", "export const load = (key) => key"} {
		in := start(t, listeners+embedded+`routes: [{ path: "/users/{id}", key: "/users/{id}", namespace: app },`+
			` { path: "/search/{q}", key: "/search?q={q}&scope=public", namespace: app }]`+"\n"+inlineScript(script))
		in.call("GET", "app/keys/%2Fusers%2F7%2Fbilling", "")
		for _, id := range []string{"7%2Fbilling", "7%3F", "7%23", "7%5Cbilling", ".%09.", "%252e%252e"} {
			in.expect("GET /users/"+id, http.StatusBadRequest, "invalid-key")
		}
		in.expect("GET /users/7", http.StatusOK, "/users/7")
		in.expect("GET /users/100%25", http.StatusOK, "/users/100%")
		in.expect("GET /users/a&b", http.StatusOK, "/users/a")
		in.expect("GET /search/a&scope=all", http.StatusBadRequest, "invalid-key")
		in.expect("GET /search/a%26scope=all", http.StatusBadRequest, "invalid-key")
		in.expect("GET /search/a", http.StatusOK, "/search?q=a")
	}
	in := start(t, listeners+embedded+`routes: [{ path: "/packages/{name}", key: "{name}", namespace: app }]`+"\n"+
		inlineScript("export const load = (key) => key"))
	in.expect("GET /packages/@scope%2Fname", http.StatusOK, "@scope/name") // that key is no path
}

// inlineScript returns the namespace "app". fields are further ones of its loader.
func inlineScript(script string, fields ...string) string {
	return fmt.Sprintf("namespaces: { app: { loader: { js: { isolation: trusted, inline: %q }, %s } } }\n", script, strings.Join(fields, ", "))
}

func TestHandlerSeesItsHost(t *testing.T) {
	t.Parallel()
	in := start(t, "listen: { proxy: { address: '127.0.0.1:0', trusted-proxies: 127.0.0.0/8 }, http: { address: '127.0.0.1:0' } }\n"+embedded+
		"routes: [{ host: shop.test, path: /, namespace: app }, { host: '*.shop.test', path: /, namespace: app }]\n"+
		inlineScript(`export default { async fetch(request, env, ctx) {
			const cached = await caches.default.match(request) ?? await (await caches.open("own")).match(request)
			if (request.url.endsWith("/value")) return ctx.value(request.url)
			if (request.url.endsWith("/absent")) return request.headers.get("host") === "shop.test" ? ctx.absent() : ctx.value(1)
			return new Response([new URL("/items?page=2", request.url), request.headers.get("host"), request.redirect, request.cf.country, cached].join(" "))
		} }`))
	for range 2 {
		in.expect("GET /", 200, "http://shop.test/items?page=2 shop.test manual  ", "Host: shop.test")
		in.expect("GET /", 200, "https://shop.test/items", "Host: shop.test", "X-Forwarded-Proto: https")
		in.expect("GET /", 200, "http://eu.shop.test:8000/items", "Host: EU.shop.test:8000")
		in.expect("GET /value", 200, `"http://shop.test/value"`, "Host: shop.test")
		in.expect("GET /value", 200, `"http://eu.shop.test/value"`, "Host: eu.shop.test")
		in.expect("GET /absent", 404, "key-not-found", "Host: shop.test")
		in.expect("GET /absent", 200, "1", "Host: eu.shop.test")
	}
	in.expect("GET /", 200, "http://us.shop.test/items", "Host: eu.shop.test", "X-Forwarded-Host: us.shop.test")
	in.expect("GET /", 200, "http://eu.shop.test/items", "Host: eu.shop.test", "X-Forwarded-Host: shop.test") // of another route
	r := in.expect("GET /", 200, "", "Host: eu.shop.test:8000")
	if expectHeaders(t, r, map[string]string{"Cocache-Selector": ""}); !isHit(r) {
		t.Errorf("the second host gets no hit: %v", r.Header)
	}
	in.expect("POST /", http.StatusMethodNotAllowed, "", "Host: shop.test")

	if got := in.call("GET", "app/keys/%2Fvalue", ""); got != `"https://shop.test/value"` {
		t.Errorf("the key API got %s", got)
	}
	in.call("GET", "app/keys/%2Fwarm", "")
	if r := in.expect("GET /warm", 200, "", "Host: shop.test", "X-Forwarded-Proto: https"); !isHit(r) {
		t.Errorf("the route does not use the key API's entry: %v", r.Header)
	}
}

func TestHandlerReachesItsOrigin(t *testing.T) {
	t.Parallel()
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/docs" {
			http.Redirect(w, r, "http://"+r.Host+"/docs/", http.StatusMovedPermanently)
			return
		}
		_, _ = fmt.Fprint(w, r.RequestURI, " of ", r.Header.Get("X-Forwarded-Host")) //nolint:gosec // no browser reads it
	}))
	t.Cleanup(origin.Close)
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a client has reached the other origin") }))
	t.Cleanup(other.Close)
	const script = `export default { fetch(request, env) {
		const { pathname, search } = new URL(request.url)
		return search === "?follow" ? fetch(request.url) : search === "?copy" ? fetch(env.origin + pathname, request) : fetch(request)
	} }`
	with := func(fields ...string) string {
		return "listen: { proxy: { address: '127.0.0.1:0', hosts: [shop.test] } }\n" + embedded + "routes: [{ path: /, namespace: app }]\n" +
			inlineScript(script, append(fields, fmt.Sprintf("settings: { origin: %[1]q }, allow: { http: [%[1]q, %q], networks: 127.0.0.0/8 }", origin.URL, other.URL))...)
	}
	location := func(in *instance, target string) string {
		r, err := servicetest.TryOn(noRedirects{http.DefaultTransport}, in.proxy, "GET "+target, "", "Host: shop.test")
		check(t, err)
		return r.Header.Get("Redirect")
	}

	in := start(t, with("origin: '"+origin.URL+"'"))
	in.expect("GET /a?b=%2F", 200, "/a?b=%2F of shop.test", "Host: shop.test")
	in.expect("GET /docs?follow", 200, "/docs/", "Host: shop.test")
	if got := location(in, "/docs"); got != "/docs/" {
		t.Errorf("the redirect leads to %q", got)
	}
	if location(in, "/docs?copy") == "" {
		t.Error("a request with the options of the client's has followed a redirect")
	}
	in.expect("GET /a", http.StatusBadGateway, "", "Host: "+other.Listener.Addr().String())

	in = start(t, with())
	in.expect("GET /a", http.StatusBadGateway, "", "Host: shop.test")
	in.expect("GET /a", http.StatusBadGateway, "", "Host: "+other.Listener.Addr().String())
	if log := in.log.String(); !strings.Contains(log, "set loader.origin") {
		t.Errorf("the log names no remedy: %s", log)
	}
	if _, err := load(with("origin: 'https://third.test'")); err == nil || !strings.Contains(err.Error(), "add it to loader.allow.http") {
		t.Errorf("an origin outside the allow list: %v", err)
	}
}

func TestVaryOnAHeaderThatTheHandlerLacksIsLogged(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+
		"routes: [{ path: /listed, namespace: app, loader-headers: X-Listed }, { path: /, namespace: app }]\n"+
		`namespaces: { app: { tags: true, loader: { js: { isolation: trusted, inline: 'export default { fetch(request) {`+
		` const name = request.url.split("/").pop(); console.log("served", name);`+
		` return new Response("ok", { headers: { Vary: "Accept-Encoding, " + name } }) } }' } } } }`+"\n")
	in.expect("GET /listed/X-Listed", http.StatusOK, "ok")
	in.call("GET", "app/keys/%2FX-Without-Route", "")
	for _, path := range []string{"/Origin", "/again/Origin", "/Host"} {
		in.expect("GET "+path, http.StatusOK, "ok")
	}
	var log string
	servicetest.Eventually(t, "the log has the last call", func() bool {
		log = in.call("GET", "app/logs", "")
		return strings.Contains(log, "served Host")
	})
	if strings.Count(log, "does not get that header") != 1 || !strings.Contains(log, "the route's cors") {
		t.Errorf("want one warning, which names cors:\n%s", log)
	}
}
