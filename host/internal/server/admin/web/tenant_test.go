package web_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/cocache/cocache/tests/support/browsertest"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var tenantConfig = fmt.Sprintf(`version: 1
listen: { http: { address: "${HTTP}", tenant-api: true }, admin: { address: "${ADMIN}" }, proxy: { address: "${PROXY}" } }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: state }
auth: { tokens: { operator: { sha256: %q, namespaces: ["*"], scopes: [read, write, deploy, admin] } } }
tenants: { plans: { basic: { allow: { hosts: ["*.example.com"] }, limits: { admin-requests-per-second: 1000 } } } }
namespaces: { internal: { type: cache } }
routes: [{ host: operator.example.org, path: /, namespace: internal }]
`, digest("operator"))

const (
	shopDefinition = `{"plan": "basic", "namespaces": {"reviews": {"loader": {"deployable": true}}},
		"routes": {"host": "shop.example.com", "path": "/reviews", "namespace": "reviews"}}`
	rivalDefinition = `{"plan": "basic", "routes": {"host": "rival.example.com", "path": "/", "namespace": "files"}, "namespaces": {
		"files": {"type": "store", "codec": "raw"}, "texts": {"type": "store", "codec": "string"}, "documents": {"type": "store"},
		"responses": {"codec": "raw", "loader": {"deployable": true}}}}`

	// probeScript leaves a mark if it runs, and probePage contains it.
	probeScript = `globalThis.ran = true; globalThis.postMessage?.("ran")`
	probePage   = `<html xmlns="http://www.w3.org/1999/xhtml"><script>` + probeScript + `</script></html>`
	// responseLoader answers with the content type in its key, and with headers that act on a whole origin.
	responseLoader = "export const load = (key) => new Response(key.endsWith('script') ? `" + probeScript + "` : `" + probePage + "`, " + `{
		status: key === "error" ? 404 : 200,
		headers: { "content-type": key.endsWith("script") ? "text/javascript" : "text/html", "service-worker-allowed": "/",
			"content-security-policy": "sandbox allow-scripts allow-same-origin", "refresh": "0; url=/", "clear-site-data": '"storage"' },
	})`
)

// tenantSite is an instance with two tenants. The browser reaches its HTTP listener below /cache/ of a proxy.
type tenantSite struct {
	*servicetest.Process
	browser context.Context
	redis   *redistest.Server
	url     string
	rival   string       // a token
	refused atomic.Int64 // requests with a token that got a 4xx status
}

func TestTenantPage(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and starts the service")
	}
	t.Parallel()
	s := &tenantSite{browser: browsertest.Start(t), redis: redistest.Start(t)}
	dir := t.TempDir()
	shell := servicetest.Shell{Dir: dir, Env: []string{"REDIS=" + s.redis.Addr, "XDG_CACHE_HOME=" + dir}}
	s.Process = shell.Start(t, servicetest.Build(t), servicetest.WriteFile(t, dir, "config.yaml", tenantConfig))
	send(t, s.Admin, "PUT /admin/v1/tenants/shop", shopDefinition)
	send(t, s.Admin, "PUT /admin/v1/tenants/rival", rivalDefinition)
	s.rival = s.issue(t, "rival", "reader", `"read"`)
	s.deploy(t, "shop%2Freviews", "export const load = () => 1")
	s.deploy(t, "shop%2Freviews", failingLoader)
	s.startProxy(t)

	t.Run("owner", s.owner)
	t.Run("observer", s.observer)
	t.Run("writer", s.writer)
	t.Run("values do not run", s.valuesDoNotRun)
	t.Run("names", s.names)
	t.Run("many routes", s.manyRoutes)
}

// startProxy adds the rival's token to reads of values. A browser cannot send one when it navigates
// or starts a worker, so without the proxy those would only get 401.
func (s *tenantSite) startProxy(t *testing.T) {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.HTTP})
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.StatusCode/100 == 4 && r.Request.Header.Get("Authorization") != "" {
			s.refused.Add(1)
		}
		return nil
	}
	mux := http.NewServeMux()
	mux.Handle("/cache/", http.StripPrefix("/cache", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/v1/") {
			r.Header.Set("Authorization", "Bearer "+s.rival)
		}
		proxy.ServeHTTP(w, r)
	})))
	mux.HandleFunc("/blank", func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Type", "text/html") })
	mux.HandleFunc("/control.js", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/javascript")
		_, _ = fmt.Fprint(w, probeScript)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	s.url = server.URL
}

func (s *tenantSite) issue(t *testing.T, tenant, name, scopes string) string {
	body := send(t, s.Admin, "POST /admin/v1/tenants/"+tenant+"/tokens", fmt.Sprintf(`{"name": %q, "scopes": [%s]}`, name, scopes))
	return servicetest.Decode[struct{ Token string }](t, body).Token
}

func (s *tenantSite) deploy(t *testing.T, namespace, code string) {
	send(t, s.HTTP, "POST /v1/namespaces/"+namespace+"/deployments", code, "Content-Type: text/javascript")
}

func (s *tenantSite) signIn(t *testing.T, token string) tab {
	p := open(t, s.browser, s.url+"/cache/")
	p.enter("#token", token)
	p.shows(".heading", "Your namespaces in shop")
	return p
}

func (p tab) hasTabs(want string) {
	p.Helper()
	p.until(fmt.Sprintf(`[...document.querySelectorAll("nav a")].map((a) => a.textContent).join(" ") === %q`, want))
}

func (s *tenantSite) owner(t *testing.T) {
	p := open(t, s.browser, s.url+"/cache/")
	p.enter("#token", "operator")
	p.shows("#sign-in", "the operator's tokens need the admin listener")

	s.refused.Store(0)
	send(t, s.HTTP, "GET /v1/namespaces/shop%2Freviews/keys/a", "")
	servicetest.Do(t, s.HTTP, "GET /v1/namespaces/shop%2Freviews/keys/broken", "", "Authorization: Bearer operator")
	p = s.signIn(t, s.issue(t, "shop", "owner", `"admin", "deploy"`))
	p.hasTabs("Overview Namespaces Tenant Routes")
	p.shows("#problems", "reviews", "<b>broken</b>")
	p.isReadable()
	for _, view := range [][2]string{{"namespaces", "1 namespace"}, {"tenants", "Storage"}, {"routes", "shop.example.com /reviews reviews"},
		{"instances", "Overview"}, {"namespaces/reviews", "Version 2 runs"}} {
		value[string](p, fmt.Sprintf(`location.hash = "#/%s"`, view[0]))
		p.shows("main", view[1])
		p.until(`!/Loading…|Unavailable|rival|internal|example\.org|shop[~/]/.test(document.body.innerText)`)
	}
	p.enter("#lookup input", "a")
	for _, action := range [][3]string{{"Invalidate key", "Invalidate", "key invalidated"}, {"Invalidate all", "Invalidate all", "keys invalidated"},
		{"Clear memory", "Clear memory", "memory cleared"}, {"Roll back", "Roll back", "version 3 is live"}} {
		p.activate(action[0])
		p.activate(action[1])
		p.shows(".notices", action[2])
	}
	if n := s.refused.Load(); n > 0 {
		t.Errorf("the listener refused %d requests of the page", n)
	}
}

func (s *tenantSite) observer(t *testing.T) {
	p := s.signIn(t, s.issue(t, "shop", "observer", `"observe"`))
	p.hasTabs("Overview Namespaces Routes")
	p.visit("#/namespaces/reviews", "reviews")
	p.shows("#deployments", "Live")
	p.enter("#lookup input", "a")
	p.shows("#lookup", "Next read")
	p.counts("main button:not(.periods *)", 1) // Look up
}

func (s *tenantSite) writer(t *testing.T) {
	p := s.signIn(t, s.issue(t, "shop", "writer", `"observe", "write", "manage"`))
	p.visit("#/tenants", "shop")
	p.shows("#plan", "*.example.com", "admin-requests-per-second", "1000", "no limit", "storage.max-bytes", "256MiB")
	p.isReadable()
	p.visit("#/namespaces/reviews", "reviews")
	p.counts(".heading button", 1) // without Clear memory
	p.enter("#lookup input", "a")
	for _, action := range [][3]string{{"Invalidate key", "Invalidate", "key invalidated"}, {"Invalidate all", "Invalidate all", "keys invalidated"}} {
		p.activate(action[0])
		p.activate(action[1])
		p.shows(".notices", action[2])
	}
}

func (s *tenantSite) valuesDoNotRun(t *testing.T) {
	const values = "/v1/namespaces/rival%2F"
	for key, contentType := range map[string]string{"html": "text/html", "xhtml": "application/xhtml+xml", "svg": "image/svg+xml", "xml": "text/xml"} {
		send(t, s.HTTP, "PUT "+values+"files/keys/"+key, probePage, "Content-Type: "+contentType)
	}
	send(t, s.HTTP, "PUT "+values+"files/keys/untyped", probePage)
	send(t, s.HTTP, "PUT "+values+"files/keys/script", probeScript, "Content-Type: text/javascript")
	send(t, s.HTTP, "PUT "+values+"texts/keys/k", probePage, "Content-Type: text/plain")
	send(t, s.HTTP, "PUT "+values+"documents/keys/k", fmt.Sprintf("%q", probePage))
	s.deploy(t, "rival%2Fresponses", responseLoader)

	// No answer may be sniffed, and one that is not sandboxed must have a type that cannot run.
	inert := regexp.MustCompile(`^(application/(json|problem\+json|octet-stream)|text/plain)(;|$)`)
	const own = "/v1/namespaces/"
	documents := []string{own + "files/keys/html", own + "files/keys/xhtml", own + "files/keys/svg", own + "files/keys/xml",
		own + "responses/keys/page", own + "responses/keys/error", own + "texts/keys/k", own + "documents/keys/k"}
	scripts := []string{own + "files/keys/script", own + "responses/keys/script"}
	others := []string{own + "files/keys/untyped", own + "files/keys/missing", own + "files", own + "responses/logs", "/v1/namespaces",
		"/v1/openapi.json", "/admin/v1/openapi.json", "/admin/v1/status", "/readyz", "/metrics", "/missing.html", "/reviews"}
	for _, path := range slices.Concat(documents, scripts, others) {
		h := servicetest.Do(t, s.HTTP, "GET "+path, "", "Authorization: Bearer "+s.rival).Header
		isSandboxed := slices.Equal(h["Content-Security-Policy"], []string{"sandbox"})
		actsOnOrigin := h.Get("Service-Worker-Allowed")+h.Get("Refresh")+h.Get("Clear-Site-Data") != ""
		if h.Get("X-Content-Type-Options") != "nosniff" || !isSandboxed && !inert.MatchString(h.Get("Content-Type")) || actsOnOrigin {
			t.Errorf("%s has the headers %v", path, h)
		}
	}

	// The tab has a token in its storage. The console's complaints about the sandbox are expected, so nothing watches it.
	ctx, end := chromedp.NewContext(s.browser)
	defer end()
	if err := chromedp.Do(ctx); err != nil {
		t.Fatal(err)
	}
	p := tab{t, ctx}
	p.do(chromedp.Navigate(s.url + "/cache/"))
	p.enter("#token", s.issue(t, "shop", "victim", `"observe"`))
	p.shows("h1", "Overview")
	for _, path := range documents {
		p.do(chromedp.Navigate(s.url + "/cache" + path))
		if value[bool](p, `globalThis.ran || origin !== "null" && !/json|plain/.test(document.contentType)`) {
			t.Errorf("%s is a document of the page's origin", path)
		}
	}

	// A page without a policy stands for one in which an injection has succeeded.
	p.do(chromedp.Navigate(s.url + "/blank"))
	for kind, start := range map[string]string{
		"script":         `document.head.append(Object.assign(document.createElement("script"), { src, onload, onerror }))`,
		"module":         `import(src).then(onload, onerror)`,
		"worker":         `Object.assign(new Worker(src), { onmessage: onload, onerror })`,
		"service worker": `navigator.serviceWorker.register(src).then((r) => r.unregister()).then(onload, onerror)`,
	} {
		runs := func(src string) bool {
			return value[bool](p, fmt.Sprintf(`new Promise((resolve) => {
				const src = %q, onload = () => resolve(true), onerror = () => resolve(false)
				%s
			})`, src, start))
		}
		if !runs("/control.js") {
			t.Errorf("the test cannot start a %s", kind)
		}
		for _, path := range scripts {
			if runs("/cache" + path) {
				t.Errorf("%s runs as a %s", path, kind)
			}
		}
	}
}

// The service's own errors are hard to cause, so a loader quotes the storage name in their place.
func (s *tenantSite) names(t *testing.T) {
	storage := regexp.MustCompile(`shop~\w+~reviews`).FindString(fmt.Sprint(s.redis.Do(t, "KEYS", "*")))
	s.deploy(t, "shop%2Freviews", fmt.Sprintf(`export function load() { throw new Error("open %s: failed") }`, storage))
	token := s.issue(t, "shop", "all", `"read", "observe", "deploy"`)
	for _, c := range []struct{ token, admin, name string }{{token, s.HTTP, "reviews"}, {"operator", s.Admin, "shop/reviews"}} {
		namespace := "/v1/namespaces/" + url.PathEscape(c.name)
		for _, r := range [][3]string{
			{s.HTTP, "GET " + namespace + "/keys/k"}, {s.HTTP, "POST " + namespace + "/batch/get", `{"keys": ["k"]}`}, {s.HTTP, "GET " + namespace + "/logs"},
			{c.admin, "GET /admin" + namespace + "/logs"}, {c.admin, "GET /admin/v1/namespaces"}, {c.admin, "GET /admin/v1/fleet"},
		} {
			var body string
			servicetest.Eventually(t, r[1]+" has the error", func() bool {
				body = servicetest.Do(t, r[0], r[1], r[2], "Authorization: Bearer "+c.token, "Content-Type: application/json").Body
				return strings.Contains(body, ": failed")
			})
			if !strings.Contains(body, "open "+c.name+": failed") || strings.Contains(body, "~") {
				t.Errorf("%s: %s", r[1], body)
			}
		}
	}
}

func (s *tenantSite) manyRoutes(t *testing.T) {
	const routesPerTenant = 10
	for i := range 52 {
		routes := make([]string, routesPerTenant)
		for j := range routes {
			routes[j] = fmt.Sprintf(`{"host": "site%d.example.com", "path": "/%d", "namespace": "pages"}`, i, j)
		}
		send(t, s.Admin, fmt.Sprintf("PUT /admin/v1/tenants/a-%02d", i), `{"plan": "basic", "namespaces": {"pages": {}}, "routes": [`+strings.Join(routes, ",")+`]}`)
	}
	list := servicetest.Decode[struct {
		Routes         []struct{ Namespace string }
		OmittedTenants int
	}](t, send(t, s.Admin, "GET /admin/v1/routes", ""))
	if len(list.Routes) != 501 || list.Routes[0].Namespace != "internal" || list.Routes[500].Namespace != "a-49/pages" || list.OmittedTenants != 4 {
		t.Errorf("got %d routes, without those of %d tenants", len(list.Routes), list.OmittedTenants)
	}
}
