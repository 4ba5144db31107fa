package web_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/tests/support/browsertest"
	"github.com/cocache/cocache/tests/support/decoy"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const originsConfig = `version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" }, proxy: { address: "${PROXY}" } }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: state }
auth: { tokens: { operator: { sha256: "${OPERATOR}", namespaces: ["*"], scopes: [read, write, admin] } } }
tenants: { plans: { basic: { limits: { routes: 5 } }, large: {} } }
x-allow: &allow { http: ["${FAST}", "${SLOW}", "${DOWN}"], networks: 127.0.0.0/8 }
x-script: &script
  inline: |
    export async function load(key, ctx) {
      await fetch(ctx.settings.fast + "/" + key)
      return (await fetch(ctx.settings[key.split("-")[0]] + "/private?token=private")).status
    }
x-settings: &settings { fast: "${FAST}", slow: "${SLOW}", down: "${DOWN}" }
namespaces:
  script:
    loader: { js: *script, settings: *settings, allow: *allow, limits: { timeout: 3s }, secrets: { api: { value: first-value } } }
  module:
    codec: raw
    loader: { wasm: { file: "${MODULE}" }, allow: *allow, limits: { timeout: 3s } }
  site:
    loads: { timeout: 3s }
    loader: { http: { origin: "${SLOW}" } }
routes:
  - { path: /site, namespace: site }
  - { path: "/script/{key}", key: "{key}", namespace: script }
`

// TestOrigins has one fast origin, one that never answers and one that is down. The page is that of
// instance a, and the requests go to b.
func TestOrigins(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and starts the service")
	}
	t.Parallel()
	fast := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "503") {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(fast.Close)
	slow := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	t.Cleanup(slow.Close)
	down := "http://" + decoy.Refusing(t)
	module, err := filepath.Abs("../../../../../loaders/wasm/testdata/guest-c/guest.wasm")
	if err != nil {
		t.Fatal(err)
	}
	chromium := browsertest.Start(t)
	redis := redistest.Start(t)
	binary := servicetest.Build(t)
	start := func(dir string) *servicetest.Process {
		shell := servicetest.Shell{Dir: dir, Env: []string{"REDIS=" + redis.Addr, "XDG_CACHE_HOME=" + dir, "MODULE=" + module,
			"OPERATOR=" + digest("operator"), "FAST=" + fast.URL, "SLOW=" + slow.URL, "DOWN=" + down}}
		return shell.Start(t, binary, servicetest.WriteFile(t, dir, "config.yaml", originsConfig))
	}
	dir := t.TempDir()
	a, b := start(dir), start(t.TempDir())
	p := open(t, chromium, "http://"+a.Admin+"/#/namespaces/script")
	p.enter("#token", "operator")

	namespace := func(name string) fleetstats.Namespace {
		all := servicetest.Decode[fleetstats.View](t, send(t, a.Admin, "GET /admin/v1/fleet", "")).Namespaces
		return all[slices.IndexFunc(all, func(n fleetstats.Namespace) bool { return n.Name == name })]
	}
	// timesOut checks that the client does not learn the origin, while the log and the page do.
	timesOut := func(name, address, request string, timeouts uint64) {
		t.Helper()
		got := servicetest.Do(t, address, request, "", "Authorization: Bearer operator")
		if got.Status != http.StatusGatewayTimeout || strings.Contains(got.Body, "127.0.0.1") {
			t.Fatalf("%s: %d %s", request, got.Status, got.Body)
		}
		method, _, _ := strings.Cut(request, " ")
		note := regexp.MustCompile("; open requests: " + method + " " + slow.URL + ` for [0-9.]+m?s("|$)`)
		servicetest.Eventually(t, "the log of "+name+" names the request", func() bool {
			return note.MatchString(send(t, a.HTTP, "GET /v1/namespaces/"+name+"/logs", ""))
		})
		servicetest.Eventually(t, "the report of "+name+" names the request", func() bool {
			n := namespace(name)
			return n.LastError != nil && note.MatchString(n.LastError.Message) &&
				slices.ContainsFunc(n.Origins, func(o fleetstats.Origin) bool { return o.Origin == slow.URL && o.Timeouts == timeouts })
		})
	}
	timesOut("module", b.HTTP, "GET /v1/namespaces/module/keys/"+url.PathEscape("fetch/"+slow.URL+"/private"), 1)
	timesOut("site", b.Proxy, "GET /site/private", 1)
	timesOut("site", b.Proxy, "POST /site/private", 2)

	send(t, a.HTTP, "GET /v1/namespaces/script/keys/fast-1", "")
	send(t, b.HTTP, "GET /v1/namespaces/script/keys/fast-503", "")
	servicetest.Do(t, b.Proxy, "GET /script/down", "")
	timesOut("script", b.Proxy, "GET /script/slow", 1)
	p.shows("#origins", fast.URL+" 6 2xx 5 · 5xx 1 0 0", slow.URL+" 1 – 0 1", down+" 1 – 1 0")
	p.shows("#problems", "open requests: GET "+slow.URL)
	p.counts("#chart-loadLatency g:last-of-type .bar:not([height='0'])", 1)
	p.isReadable()
	if body := send(t, a.Admin, "GET /admin/v1/fleet", ""); strings.Contains(body, "private") {
		t.Error("a path or query is shown:", body)
	}

	// Instance a must know the first revision. Otherwise it learns of the changes only when b's minute has ended.
	const definition = `{"plan": %q, "namespaces": {"n": {"loader": {"deployable": true}, "ttl": %q}}}`
	send(t, a.Admin, "PUT /admin/v1/tenants/team", fmt.Sprintf(definition, "basic", "2m"))
	send(t, b.Admin, "PUT /admin/v1/tenants/team", fmt.Sprintf(definition, "large", "1m"))
	send(t, b.Admin, "PUT /admin/v1/tenants/team/secrets/token", `{"value": "private"}`)
	send(t, a.Admin, "PUT /admin/v1/tenants/other", `{"plan": "basic", "namespaces": {"n": {}}}`)
	send(t, a.HTTP, "PUT /v1/namespaces/other%2Fn/keys/k", "1")
	edit := strings.NewReplacer("first-value", "second-value", "routes: 5", "routes: 6", "codec: raw", "codec: raw\n    ttl: 1m")
	servicetest.WriteFile(t, dir, "config.yaml", edit.Replace(originsConfig))
	send(t, a.Admin, "POST /admin/v1/reload", "")
	p.shows("#charts", "secret api changed at")
	p.counts("#chart-reads .mark", 1)
	want := []string{"module definition ", "other/n plan basic", "script secret api", "team/n definition ", "team/n plan large", "team/n secret token"}
	servicetest.Eventually(t, "the history has the changes", func() bool {
		var got []string
		for _, c := range servicetest.Decode[fleetstats.Chart](t, send(t, a.Admin, "GET /admin/v1/fleet/history", "")).Changes {
			got = append(got, c.Namespace+" "+c.Kind+" "+c.Name)
		}
		slices.Sort(got)
		return slices.Equal(got, want)
	})
}
