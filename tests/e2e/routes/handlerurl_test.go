package routes_test

// This file tests the URL of a fetch handler's request, and the URLs that handlers derive from it.

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// handlerSite is a handler on a route without a host, and its HTTPS origin.
type handlerSite struct {
	*instance
	originHost string
	requests   *atomic.Int32 // to the origin
}

// startHandler takes the body of fetch(request, env, ctx), which also has url, and further fields of the listener.
func startHandler(t *testing.T, code, listener string) handlerSite {
	requests := new(atomic.Int32)
	origin := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		switch r.URL.Path {
		case "/moved":
			http.Redirect(w, r, "/page", http.StatusMovedPermanently)
		case "/forbidden":
			w.WriteHeader(http.StatusForbidden)
		default:
			_, _ = fmt.Fprint(w, "origin ", r.RequestURI)
		}
	}))
	t.Cleanup(origin.Close)
	dir, host := t.TempDir(), origin.Listener.Addr().String()
	servicetest.WriteFile(t, dir, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: origin.Certificate().Raw})))
	in := start(t, fmt.Sprintf("listen: { proxy: { address: '127.0.0.1:0', hosts: [shop.test, other.test], %s }, http: { address: '127.0.0.1:0' } }\n", listener)+
		embedded+"routes: [{ path: /, namespace: app }]\n"+
		inlineScript("export default { async fetch(request, env, ctx) { const url = new URL(request.url); "+code+" } }",
			fmt.Sprintf("settings: { origin: %[1]q, host: %q }, allow: { http: %[1]q, networks: 127.0.0.0/8 }", origin.URL, host),
			fmt.Sprintf("fetch: { tls: { ca-file: %q } }", filepath.Join(dir, "ca.pem"))))
	return handlerSite{instance: in, originHost: host, requests: requests}
}

func (s handlerSite) expectRequests(want int32) {
	s.t.Helper()
	if got := s.requests.Swap(0); got != want {
		s.t.Errorf("the origin got %d requests, want %d", got, want)
	}
}

func (s handlerSite) expectRedirect(target, want string, headers ...string) {
	s.t.Helper()
	r, err := servicetest.TryOn(noRedirects{http.DefaultTransport}, s.proxy, "GET "+target, "", headers...)
	check(s.t, err)
	if got := r.Header.Get("Redirect"); got != want {
		s.t.Errorf("%s %q: got %d to %q, want a redirect to %q", target, headers, r.Status, got, want)
	}
}

const (
	shopHost        = "Host: shop.test"
	fetchFromOrigin = `return fetch(env.origin + url.pathname + url.search)`
	redirectToHTTPS = `if (url.protocol !== "https:") { url.protocol = "https:"; return Response.redirect(url.href, 301) } `
)

func TestHandlersReachTheOriginOfTheirSettings(t *testing.T) {
	t.Parallel()
	for name, code := range map[string]string{
		"sets the host":          `url.host = env.host; return fetch(url)`,
		"copies the request":     `url.host = env.host; return fetch(new Request(url, request))`,
		"sets the name and port": `[url.hostname, url.port] = env.host.split(":"); return fetch(url, { headers: request.headers })`,
		"names its origin":       fetchFromOrigin,
		"resolves a path":        `return fetch(new URL(url.pathname + url.search, env.origin), request)`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startHandler(t, code, "")
			for _, host := range []string{"shop.test", "shop.test:8080"} {
				for range 2 {
					s.expect("GET /a%20b?c", http.StatusOK, "origin /a%20b?c", "Host: "+host)
				}
				s.expectRequests(1)
			}
		})
	}
}

func TestEachForwardedSchemeHasItsOwnEntry(t *testing.T) {
	t.Parallel()
	const code = redirectToHTTPS + fetchFromOrigin
	for _, listener := range []string{"", "trusted-proxies: 127.0.0.0/8"} {
		s := startHandler(t, code, listener)
		for range 2 { // before and after an invalidation
			for _, scheme := range []string{"http", "http, https", "ftp", "https://other.test/?", ""} {
				s.expectRedirect("/a", "https://shop.test/a", shopHost, "X-Forwarded-Proto: "+scheme)
			}
			for _, scheme := range []string{"https", "HTTPS", "https, http"} {
				s.expect("GET /a", http.StatusOK, "origin /a", shopHost, "X-Forwarded-Proto: "+scheme)
			}
			s.expectRedirect("/a", "https://shop.test/a", shopHost)
			s.expectRequests(1)
			s.call("DELETE", "app/keys/"+url.PathEscape("/a"), "")
		}
	}
}

func TestOnlyAListenerWithoutProxiesBelievesAnyClientsScheme(t *testing.T) {
	t.Parallel()
	for listener, want := range map[string]string{"": "https://shop.test/", "trusted-proxies: 192.0.2.0/24": "http://shop.test/"} {
		s := startHandler(t, `return new Response(request.url)`, listener)
		s.expect("GET /", http.StatusOK, want, shopHost, "X-Forwarded-Proto: https", "X-Forwarded-Host: other.test")
	}
}

func TestHostHeaderDoesNotChooseAnOriginThatTheHandlerNames(t *testing.T) {
	t.Parallel()
	s := startHandler(t, `if (url.pathname === "/named") return fetch(env.origin + "/page")
		if (url.pathname === "/https") url.protocol = "https:"
		return fetch(url)`, "")
	for _, path := range []string{"/internal", "/https", "/named"} {
		for _, scheme := range []string{"http", "https"} {
			s.expect("GET "+path, http.StatusBadGateway, "", "Host: "+s.originHost, "X-Forwarded-Proto: "+scheme)
		}
	}
	s.expectRequests(0)
	s.expect("GET /named", http.StatusOK, "origin /page", shopHost)
}

func TestHandlersRequestDoesNotFollowRedirects(t *testing.T) {
	t.Parallel()
	const code = `const response = await fetch(new Request(env.origin + url.pathname, request))
		return response.ok ? response : new Response("origin problem", { status: 502 })`
	s := startHandler(t, code, "")
	s.expect("GET /moved", http.StatusBadGateway, "origin problem", shopHost)
	s.expectRequests(1)
}

func TestRedirectThatAHandlerRejectsDoesNotReplaceAStalePage(t *testing.T) {
	t.Parallel()
	var moved atomic.Bool
	var pages atomic.Int32
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/page" && moved.Load() {
			http.Redirect(w, r, "/login", http.StatusFound)
			return
		}
		w.Header().Set("Cache-Control", "max-age=0, stale-if-error=3600")
		_, _ = fmt.Fprint(w, r.URL.Path, pages.Add(1))
	}))
	defer origin.Close()
	in := start(t, listeners+embedded+"routes: [{ path: /, namespace: app }]\n"+inlineScript(`export default { async fetch(request, env) {
		const response = await fetch(new Request(env.origin + new URL(request.url).pathname, request))
		if (!response.ok) throw new Error("status " + response.status)
		return response
	} }`, fmt.Sprintf("settings: { origin: %[1]q }, allow: { http: %[1]q, networks: 127.0.0.0/8 }", origin.URL)))
	in.expect("GET /page", http.StatusOK, "/page1")
	time.Sleep(2 * time.Millisecond) // the shortest TTL is 1 ms, and a request before its end bypasses the entry
	moved.Store(true)
	servicetest.Eventually(t, "the handler has rejected the redirect", func() bool {
		in.expect("GET /page", http.StatusOK, "/page1")
		return strings.Contains(in.log.String(), "status 302")
	})
}

func TestRedirectToTheClientsHostBecomesAPath(t *testing.T) {
	t.Parallel()
	startHandler(t, `return Response.redirect(url.origin + "/new?a")`, "").expectRedirect("/old", "/new?a", shopHost)
}

func TestHandlersTTLAppliesToAURLWithAToken(t *testing.T) {
	t.Parallel()
	s := startHandler(t, `const text = await (await fetch(env.origin + url.pathname + url.search)).text(), ttl = "1h"
		switch (url.pathname) {
		case "/response": return ctx.value(new Response(text), { ttl })
		case "/value": return ctx.value(text, { ttl })
		case "/redirect": return ctx.value(Response.redirect("https://files.test/" + url.search), { ttl })
		case "/private": return ctx.value(new Response(text, { headers: { "Cache-Control": "private" } }), { ttl })
		case "/value-without-ttl": return ctx.value(text)
		}
		return new Response(text)`, "")
	readAll := func(path string) {
		t.Helper()
		for range 2 {
			for _, token := range []string{"USDC", "usdc"} {
				s.expect("GET "+path+"?token="+token, http.StatusOK, "?token="+token, shopHost)
			}
		}
	}
	for path, requests := range map[string]int32{"/response": 2, "/value": 2, "/private": 4, "/value-without-ttl": 4, "/without-ttl": 4} {
		readAll(path)
		s.expectRequests(requests)
	}
	for range 2 {
		s.expectRedirect("/redirect?token=USDC", "https://files.test/?token=USDC", shopHost)
	}
	s.expectRequests(1)

	s.call("DELETE", "app/keys/"+url.PathEscape("/response?token=USDC"), "")
	readAll("/response")
	s.expectRequests(1)

	// Whoever has read the key's digest does not have the token.
	digest := fmt.Sprintf("cocache-sha256-%x", sha256.Sum256([]byte("/response?USDC")))
	s.expect("GET /response?token="+digest, http.StatusOK, "?token="+digest, shopHost)
}
