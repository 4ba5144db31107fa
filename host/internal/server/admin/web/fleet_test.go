package web_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/cocache/cocache/tests/support/browsertest"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// markup must appear on the page exactly as it is written here.
const markup = `"><img src=x onerror=alert(1)>`

const failingLoader = `export function load(key) {
  console.log("loading", key)
  if (key.startsWith("broken")) throw new Error("<b>" + key + "</b>")
  return "x".repeat(100000)
}`

var fleetConfig = fmt.Sprintf(`version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" }, proxy: { address: "${PROXY}" } }
redis: { addresses: ["${REDIS}"], username: cocache, password: password, command-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: state }
auth:
  tokens:
    operator: { sha256: %q, namespaces: ["*"], scopes: [read, write, deploy, admin] }
    limited: { sha256: %q, namespaces: [plain], scopes: [observe] }
    admin: { sha256: %q, scopes: [admin] }
tenants: { plans: { basic: { allow: { hosts: ["*.example.com"] } } } }
namespaces:
  shop:
    storage: { max-bytes: 1MiB }
    loader: { deployable: true, limits: { timeout: 20s } }
  seeded: { loader: { deployable: true, js: { inline: "export const load = () => 0" } } }
  plain: { type: cache }
  carts: { type: store }
routes: [{ host: shop.example.org, path: /products, namespace: shop }]
`, digest("operator"), digest("limited"), digest("admin"))

func digest(token string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(token))) }

// send makes a request of the operator that must succeed.
func send(t *testing.T, address, request, body string, headers ...string) string {
	t.Helper()
	response := servicetest.Do(t, address, request, body, append(headers, "Authorization: Bearer operator")...)
	if response.Status >= http.StatusMultipleChoices {
		t.Fatalf("%s: %d %s", request, response.Status, response.Body)
	}
	return response.Body
}

// realFleet is two instances with a Redis that has the documented ACL. The page is that of a, and
// most of the traffic goes to b.
type realFleet struct {
	browser     context.Context
	redis       *redistest.Server
	a, b        *servicetest.Process
	tenantToken string
}

func TestFleet(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and starts the service")
	}
	t.Parallel()
	f, binary := &realFleet{browser: browsertest.Start(t), redis: redistest.Start(t)}, servicetest.Build(t)
	f.redis.Do(t, append([]string{"ACL", "SETUSER", "cocache", "on", ">password"}, redistest.Rights(t, "../../../../../docs/reference/redis.md")...)...)
	start := func() *servicetest.Process {
		dir := t.TempDir()
		shell := servicetest.Shell{Dir: dir, Env: []string{"REDIS=" + f.redis.Addr, "XDG_CACHE_HOME=" + dir}}
		return shell.Start(t, binary, servicetest.WriteFile(t, dir, "config.yaml", fleetConfig))
	}
	f.a, f.b = start(), start()
	for i := range 27 {
		send(t, f.b.Admin, fmt.Sprintf("PUT /admin/v1/tenants/team-%02d", i), fmt.Sprintf(`{"plan": "basic", "namespaces": {"shop": {}},
			"routes": {"host": "site%d.example.com", "path": "/pages", "namespace": "shop"}}`, i))
	}
	var issued struct{ Token string }
	if err := json.Unmarshal([]byte(send(t, f.b.Admin, "POST /admin/v1/tenants/team-03/tokens", `{"name": "owner", "scopes": ["admin"]}`)), &issued); err != nil {
		t.Fatal(err)
	}
	f.tenantToken = issued.Token
	send(t, f.b.Admin, "POST /admin/v1/tenants/team-07/tokens", `{"name": "owner", "scopes": ["admin"]}`)
	send(t, f.b.HTTP, "POST /v1/namespaces/shop/deployments", failingLoader, "Content-Type: text/javascript")
	send(t, f.b.HTTP, "PUT /v1/namespaces/team-07%2Fshop/keys/k", "1")
	send(t, f.b.HTTP, "GET /v1/namespaces/shop/keys/a%2F..%2F%C3%A9", "")
	servicetest.Do(t, f.b.HTTP, "GET /v1/namespaces/shop/keys/broken-b", "", "Authorization: Bearer operator", "X-Request-Id: <i>mine</i>")

	minute := time.Now().Unix()/60 - 5
	f.redis.Do(t, "SET", fmt.Sprint("cocache:{}!history:v1:", minute), `{"instance": "stopped", "total": {"reads": 600000}, "namespaces": {"shop": {"reads": 300000}, "team-03~earlier~shop": {"reads": 300000}}}`)

	t.Run("overview", f.overview)
	t.Run("limited tokens", f.limitedTokens)
	t.Run("namespace", f.namespace)
	t.Run("tenants", f.tenants)
	t.Run("refusals", f.refusals)
	t.Run("reused tenant name", f.reusedTenantName)
	t.Run("missing report and Redis down", f.outage)
}

func (f *realFleet) signIn(t *testing.T, token, fragment string) tab {
	p := open(t, f.browser, "http://"+f.a.Admin+"/"+fragment)
	p.enter("#token", token)
	p.shows(".connection", "Connected to")
	return p
}

func (f *realFleet) overview(t *testing.T) {
	p := open(t, f.browser, "http://"+f.a.Admin)
	p.enter("#token", "wrong")
	p.shows("#sign-in", "The token was refused")
	p.isReadable()
	p.enter("#token", "operator")
	p.shows("#problems", "shop", "<b>broken-b</b>") // only the other instance has failed
	p.shows("#deployments", "shop version 1 · by operator")
	p.shows("#traffic", "Load latency, p99")
	p.shows("#charts", "Reads per second 0 to 10.0 k", "shop version 1")
	p.shows("#memory", "no limit · noeviction", "Evicted from Redis none recently", "on 2 instances")
	p.shows("#largest-tenants", "team-07", "256 MiB")
	p.counts("#instances .badge.good", 2)
	p.shows("#instances", value[string](p, `document.querySelector(".connection strong").textContent`)+" connected")
	p.isReadable()

	p.activate("Routes")
	p.do(chromedp.Reload())
	p.shows("#routes", "shop.example.org /products shop", "site26.example.com /pages team-26/shop")
	p.counts("#omitted", 0)
	p.isReadable()
	if kept := value[string](p, `JSON.stringify([localStorage, document.cookie, location.href, document.body.innerHTML])`); strings.Contains(kept, "operator") {
		t.Error("the token is outside the tab's storage:", kept)
	}
	p.activate("Sign out")
	p.do(chromedp.Reload())
	p.shows("h1", "Sign in")
}

func (f *realFleet) limitedTokens(t *testing.T) {
	for token, hidden := range map[string][]string{"limited": {"shop", "team-", "carts"}, f.tenantToken: {"broken", "plain", "example.org", "team-03/", "team-07", `"writes"`}} {
		for _, path := range []string{"fleet?namespace=shop", "fleet/history", "fleet/history?namespace=shop", "routes", "memory"} {
			body := servicetest.Do(t, f.a.Admin, "GET /admin/v1/"+path, "", "Authorization: Bearer "+token).Body
			for _, text := range append(hidden, "configDigest", `"reads"`, "usedBytes", "storedBytes") {
				if strings.Contains(body, text) {
					t.Errorf("%s reveals %s: %s", path, text, body)
				}
			}
		}
	}
	p := f.signIn(t, "limited", "#/namespaces")
	p.shows("#namespaces", "plain", "1 namespace")
	p.visit("#/namespaces/plain", "plain")
	p.activate("Invalidate all")
	p.activate("Invalidate all")
	p.shows("dialog", "the token does not have the scope admin")
	p.activate("Cancel")
	p.shows(".notices", "plain: invalidate all failed")
	p.activate("Tenants")
	p.activate("Use another token")
	p.enter("#token", f.tenantToken)
	p.shows("h1", "team-03")
	p.activate("shop")
	send(t, f.b.HTTP, "PUT /v1/namespaces/team-03%2Fshop/keys/k", "1")
	p.shows("#traffic", "Failed writes 0 of 1,")
}

func (f *realFleet) namespace(t *testing.T) {
	p := f.signIn(t, "operator", "#/namespaces/shop")
	p.shows("#deployments", "Version 1 runs on 2 of 2 instances.")
	p.shows("#logs", "loading a/../é", "<b>broken-b</b>", "request <i>mine</i> · version 1")
	p.shows("#storage", "1.00 MiB")
	p.shows("#charts", "Reads per second 0 to 5.00 k")
	p.counts("#deployments footer", 0) // there is no configured loader to use
	for name, instance := range map[string]*servicetest.Process{"a": f.a, "b": f.b} {
		servicetest.Do(t, instance.HTTP, "GET /v1/namespaces/shop/keys/broken-again-"+name, "", "Authorization: Bearer operator")
		p.shows("#problems", "broken-again-"+name)
	}
	p.counts("#shares tbody tr", 2)

	for _, key := range []string{markup, ".."} {
		p.enter("#lookup input", key)
		p.shows("#lookup", "Key "+key+" Next read", "Redis no entry")
	}
	p.enter("#lookup input", "a/../é")
	p.shows("#lookup", "Next read Redis", "Loaded", "Deployment version 1, still live", "The log has no invalidation of this key.")
	p.isReadable()
	p.activate("Invalidate key")
	p.activate("Invalidate")
	p.shows("#lookup", "Next read loader", "key a/../é token operator")
	send(t, f.b.HTTP, "DELETE /v1/namespaces/shop/keys/"+url.PathEscape(markup), "")
	p.shows("#invalidations", "key a/../é token operator", "key "+markup)
	p.isReadable()

	send(t, f.b.HTTP, "POST /v1/namespaces/shop/deployments?message=%3Cb%3Efix%3C/b%3E", "export const load = () => 2", "Content-Type: text/javascript")
	p.activate("Roll back")
	p.activate("Roll back")
	p.shows("#deployments", "Version 3 runs on 2 of 2 instances.", "rollback to 1", "<b>fix</b>")
	p.activate("Clear memory")
	p.activate("Clear memory")
	p.shows(".notices", "shop: memory cleared")

	send(t, f.b.HTTP, "POST /v1/namespaces/seeded/deployments", "export const load = () => 1", "Content-Type: text/javascript")
	p.visit("#/namespaces/seeded", "seeded")
	p.shows("#deployments footer", "Use the configured loader")

	p.visit("#/namespaces/carts", "carts")
	p.shows("#traffic", "No reads or writes")
	p.counts(".heading button", 1) // a store cannot be invalidated
	p.visit("#/namespaces/missing", "missing")
	p.shows("main", "Unavailable")
}

func (f *realFleet) tenants(t *testing.T) {
	p := f.signIn(t, "operator", "#/tenants")
	p.shows("#tenants", "27 tenants", "team-07 basic site7.example.com 1 0 0 1 ")
	p.counts("#tenants tbody tr", 25)
	p.isReadable()
	p.do(chromedp.Click(chromedp.CSS("#tenants .pager button:last-child")))
	p.counts("#tenants tbody tr", 2)
	p.do(chromedp.Reload())
	p.counts("#tenants tbody tr", 2)
	p.enter(".heading input", "M-1")
	p.shows("#tenants", "10 tenants")
	p.enter(".heading input", "site7.example.com")
	p.counts("#tenants tbody tr", 1)
	p.activate("team-07")
	p.shows("#usage", "Writes 1 ")
	p.shows("#routes", "site7.example.com /pages team-07/shop")
	p.shows("#tokens", "owner admin")
	p.isReadable()
}

func (f *realFleet) refusals(t *testing.T) {
	for _, c := range []struct{ token, request, code string }{
		{"admin", "shop/rollback?version=1", "forbidden"},
		{"operator", "shop/rollback", "invalid-request"},
		{"operator", "shop/rollback?version=99", "version-unavailable"},
		{"operator", "plain/rollback?version=1", "not-deployable"},
		{"operator", "carts/keys/k/invalidate", "wrong-type"},
		{"limited", "plain/keys/k/invalidate", "forbidden"},
	} {
		if body := servicetest.Do(t, f.a.Admin, "POST /admin/v1/namespaces/"+c.request, "", "Authorization: Bearer "+c.token).Body; !strings.Contains(body, `"code":"`+c.code+`"`) {
			t.Errorf("%s by %s: %s, want %s", c.request, c.token, body, c.code)
		}
	}
}

// report stores a line of roster.Reports for an instance that does not run.
func (f *realFleet) report(t *testing.T, key, id string) {
	f.redis.Do(t, "APPEND", "cocache:{}"+key, fmt.Sprintf("\nv1 99999999999999 %s {\"id\":%[1]q,\"host\":\"other\"}", id))
}

// An instance still reports a namespace of an earlier tenant whose name has a new owner.
func (f *realFleet) reusedTenantName(t *testing.T) {
	f.redis.Do(t, "SET", "cocache:{}!activity:v1:slow", `{"seconds": 60, "namespaces": [{"name": "team-07~earlier~private"}, {"name": "marker"}]}`)
	f.report(t, "!instances", "slow")
	var body string
	servicetest.Eventually(t, "the report is read", func() bool {
		body = send(t, f.a.Admin, "GET /admin/v1/fleet", "")
		return strings.Contains(body, "marker")
	})
	if strings.Contains(body, "private") {
		t.Error("the earlier tenant's namespace is shown:", body)
	}
}

func (f *realFleet) outage(t *testing.T) {
	f.report(t, "!instances", "silent")
	p := f.signIn(t, "operator", "#/instances")
	p.shows("#instances", "other/silent No report")
	p.shows("#warnings", "The totals lack the traffic of 1 instance")
	p.isReadable()
	f.redis.Kill(t)
	p.shows("#warnings", "Redis is unreachable")
	p.counts("#instances tbody tr", 1)
	p.counts("main .note", 0)
	p.shows("#instances", "connected Degraded")
}
