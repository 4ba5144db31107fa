package host_test

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	goredis "github.com/redis/go-redis/v9"

	"github.com/cocache/cocache/host"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/tests/support/servicetest"
	"github.com/cocache/cocache/tests/support/servicetest/inprocess"
)

const scanLimitConfig = `version: 1
listen: { http: { address: "127.0.0.1:0" }, admin: { address: "127.0.0.1:0" }, resp: { address: "127.0.0.1:0" } }
redis: { mode: embedded, command-timeout: 30s }
deploy: { key: 0123456789abcdef, dir: %q }
limits: { max-scans-per-minute: 3 }
auth:
  tokens:
    operator: { sha256: "%x", scopes: admin }
    app: { sha256: "%x", scopes: [read, write], namespaces: [own], default-namespace: own }
tenants: { plans: { basic: {} } }
namespaces: { own: { redis-compat: true } }
`

const scanOperatorToken, scanAppToken = "operator-token", "app-token"

func serveWithScanLimit(t *testing.T) *host.Host {
	text := fmt.Sprintf(scanLimitConfig, t.TempDir(), sha256.Sum256([]byte(scanOperatorToken)), sha256.Sum256([]byte(scanAppToken)))
	cfg, err := config.Load("config.yaml", strings.NewReader(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	h, _ := inprocess.Serve(t, cfg, host.Options{Logger: slog.New(slog.DiscardHandler), Worker: worker})
	return h
}

// createTenant creates a tenant with the namespace a, and returns a token of it.
func createTenant(t *testing.T, h *host.Host, name, namespace string) string {
	create := func(request, body string) string {
		r := servicetest.Do(t, h.Addr("admin"), request, body, "Authorization: Bearer "+scanOperatorToken)
		if r.Status != 201 {
			t.Fatalf("%s = %d %s", request, r.Status, r.Body)
		}
		return r.Body
	}
	create("PUT /admin/v1/tenants/"+name, `{"plan": "basic", "namespaces": {"a": `+namespace+`}}`)
	issued := create("POST /admin/v1/tenants/"+name+"/tokens", `{"name": "app", "scopes": ["read", "write", "admin"], "default-namespace": "a"}`)
	return servicetest.Decode[struct{ Token string }](t, issued).Token
}

func TestAdminListenerLimitsTheScansOfATenantsToken(t *testing.T) {
	t.Parallel()
	const withLoader = `{"loader": {"js": {"inline": "export default (key) => key"}}}`
	h := serveWithScanLimit(t)
	shop, bank := createTenant(t, h, "shop", withLoader), createTenant(t, h, "bank", withLoader)
	for _, step := range []struct {
		listener, token, path string
		want                  int
	}{
		{"admin", scanOperatorToken, "/admin/v1/namespaces/shop%2Fa/invalidate-all", 200}, // it uses none of the three
		{"admin", shop, "/admin/v1/namespaces/a/verify?sample=x", 400},                    // nor does this
		{"admin", shop, "/admin/v1/namespaces/a/invalidate-all", 200},
		{"admin", shop, "/admin/v1/namespaces/a/verify", 200},
		{"http", shop, "/v1/namespaces/a/invalidate-all", 200},
		{"admin", shop, "/admin/v1/namespaces/a/invalidate-all", 429},
		{"admin", shop, "/admin/v1/namespaces/a/verify", 429},
		{"http", shop, "/v1/namespaces/a/invalidate-all", 429},
		{"admin", bank, "/admin/v1/namespaces/a/invalidate-all", 200},
		{"admin", scanOperatorToken, "/admin/v1/namespaces/shop%2Fa/invalidate-all", 200},
		{"admin", scanOperatorToken, "/admin/v1/namespaces/shop%2Fa/verify", 200},
	} {
		if r := servicetest.Do(t, h.Addr(step.listener), "POST "+step.path, "", "Authorization: Bearer "+step.token); r.Status != step.want {
			t.Errorf("%+v: %d %s", step, r.Status, r.Body)
		}
	}
}

func TestASampleCountsAsAScan(t *testing.T) {
	t.Parallel()
	h := serveWithScanLimit(t)
	createTenant(t, h, "shop", `{"loader": {"deployable": true}}`)
	issued := servicetest.Do(t, h.Addr("admin"), "POST /admin/v1/tenants/shop/tokens", `{"name": "ci", "scopes": ["deploy"]}`, "Authorization: Bearer "+scanOperatorToken)
	auth := "Authorization: Bearer " + servicetest.Decode[struct{ Token string }](t, issued.Body).Token
	for range 3 {
		servicetest.Do(t, h.Addr("http"), "POST /v1/namespaces/a/invalidate-all", "", auth)
	}
	r := servicetest.Do(t, h.Addr("http"), "POST /v1/namespaces/a/deployments?sample=1", "export const load = () => 1", scriptType, auth)
	if r.Status != 429 || !strings.Contains(r.Body, "limits.max-scans-per-minute") {
		t.Errorf("got %d %s", r.Status, r.Body)
	}
}

func TestRESPScansAreLimitedPerTenant(t *testing.T) {
	t.Parallel()
	h := serveWithScanLimit(t)
	connect := func(token string) *goredis.Client {
		client := goredis.NewClient(&goredis.Options{Addr: h.Addr("resp"), Password: token, ReadTimeout: -1})
		t.Cleanup(func() { _ = client.Close() })
		return client
	}
	newTenant := func(name string) *goredis.Client { return connect(createTenant(t, h, name, `{"redis-compat": true}`)) }
	expect := func(client *goredis.Client, refusal string, commands ...[]any) {
		t.Helper()
		for _, command := range commands {
			err := client.Do(t.Context(), command...).Err()
			if (err == nil) != (refusal == "") || err != nil && !strings.HasPrefix(err.Error(), refusal) {
				t.Errorf("%v: got the error %v, want %q", command, err, refusal)
			}
		}
	}
	const allowed, limited = "", "LIMITED rate-limited"
	scans := [][]any{{"KEYS", "*"}, {"DBSIZE"}, {"FLUSHDB"}}

	shop := newTenant("shop")
	expect(shop, allowed, []any{"SCAN", 0}) // it uses none of the three
	expect(shop, allowed, scans...)
	expect(shop, allowed, []any{"SET", "k", "1"})
	expect(shop, limited, scans...)
	expect(shop, allowed, []any{"SCAN", 0}, []any{"GET", "k"}) // the refused FLUSHDB has deleted nothing

	expect(newTenant("bank"), allowed, scans...)

	fromFile := connect(scanAppToken)
	expect(fromFile, allowed, scans...)
	expect(fromFile, allowed, scans...)
}
