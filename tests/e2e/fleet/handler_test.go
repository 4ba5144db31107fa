package fleet_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const tenantsConfig = `version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}" }
redis: { $redis }
shutdown: { delay: 0s }
deploy: { key: the-key-that-all-instances-share, max-per-minute: 600 }
auth: { tokens: { operator: { sha256: $digest(operator), scopes: [admin] } } }
tenants:
  plans:
    basic: { allow: { hosts: ["*.{tenant}.test"] }, max: { loader: { limits: { timeout: 30s } } } }
`

const (
	handlerScript = `export default { fetch: (request) => new Response("fetch " + request.url + " " + Math.random()) }`
	loadScript    = `export const load = (key) => new Response("load " + key + " " + Math.random())`
	oneHost       = "Host: one.shop.test"
)

// testTenantsHandler covers a fetch handler that instances open only when they need it.
func testTenantsHandler(t *testing.T, binary string) {
	f := &servicetest.Fleet{Binary: binary, Redis: servicetest.StartBackend(t, "standalone")}
	instances := f.Add(t, 2, tenantsConfig).Start(t)
	a, b := instances[0], instances[1]
	a.Must(t, "PUT /admin/v1/tenants/shop", `plan: basic
namespaces: { app: { ttl: 1h, lease-ttl: 1m, loads: { timeout: 30s }, loader: { deployable: true, limits: { timeout: 30s } } } }
routes: [{ host: one.shop.test, path: /, namespace: app }, { host: two.shop.test, path: /, namespace: app }]`)
	token := servicetest.Decode[struct{ Token string }](t, a.Must(t, "POST /admin/v1/tenants/shop/tokens", "{ name: ci, scopes: [read, write, deploy] }")).Token
	deploy := func(script string) {
		a.As(token).Must(t, "POST app/deployments", script, "Content-Type: text/javascript")
	}
	read := func(in *servicetest.Instance, path, host, want string) string {
		t.Helper()
		body := in.Must(t, "GET "+path, "", host)
		if !strings.HasPrefix(body, want) {
			t.Errorf("%s: %s with %s: got %q, want %q", in, path, host, body, want)
		}
		return body
	}
	restart := func() {
		b.Stop()
		b.Start(t)
	}

	deploy(handlerScript)
	one := read(a, "/caf%c3%a9", oneHost, "fetch http://one.shop.test/caf%c3%a9 ")
	plain := read(a, "/plain", oneHost, "fetch http://one.shop.test/plain ")
	restart()
	read(b, "/plain", "Host: two.shop.test", "fetch http://two.shop.test/plain ")
	read(b, "/plain", oneHost, plain)
	restart()
	if got := b.As(token).Must(t, "GET app/keys/%2Fplain", ""); got != plain {
		t.Errorf("the key API got %q, want %q", got, plain)
	}
	restart()
	b.As(token).Must(t, "DELETE app/keys/%2Fcaf%C3%A9", "")
	if read(b, "/caf%c3%a9", oneHost, "fetch ") == one {
		t.Error("an instance that had not opened the handler has lost an invalidation")
	}
	restart()
	b.As(token).Must(t, "PUT app/keys/%2Fcaf%C3%A9", `"put"`, "Content-Type: application/json")
	read(b, "/caf%C3%A9", oneHost, `"put"`)

	var readers sync.WaitGroup
	var stopped atomic.Bool
	var latest atomic.Value
	for _, in := range instances {
		readers.Go(func() {
			for n := 0; !stopped.Load(); n++ {
				path := fmt.Sprint("/", in.Name, "/", n)
				r := in.Send("GET "+path, "", oneHost)
				isRight := strings.HasPrefix(r.Body, "fetch http://one.shop.test"+path+" ") || strings.HasPrefix(r.Body, "load "+path+" ")
				if r.Status != http.StatusOK || !isRight {
					t.Errorf("%s: %s: %d %s", in, path, r.Status, r.Body)
					return
				}
				latest.Store(r.Body)
			}
		})
	}
	for _, next := range []struct{ script, prefix string }{{loadScript, "load "}, {handlerScript, "fetch "}, {loadScript, "load "}} {
		deploy(next.script)
		servicetest.Eventually(t, "the new code answers", func() bool { return t.Failed() || strings.HasPrefix(fmt.Sprint(latest.Load()), next.prefix) })
	}
	stopped.Store(true)
	readers.Wait()
	read(a, "/caf%c3%a9", oneHost, "load /caf%c3%a9 ")
}
