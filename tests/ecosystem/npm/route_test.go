package npm_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const appConfig = `version: 1
listen: { http: { address: "${HTTP}" }, proxy: { address: "${PROXY}" } }
redis: { mode: embedded }
routes: [{ path: /, namespace: app }]
namespaces:
  app:
    tags: true
    lease-ttl: 20s
    loader: { js: { file: app.js }, settings: { GREETING: hello }, limits: { timeout: 20s } }
`

// The applications in testdata/apps were written for Cloudflare Workers, and have the same routes.
func TestApplicationsBehindARoute(t *testing.T) {
	prereq.NodeModules(t, ".")
	binary := filepath.Join(t.TempDir(), "cocache-run")
	if err := servicetest.BuildTo(binary); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"hono", "itty-router"} {
		t.Run(name, func(t *testing.T) {
			script, _, err := guest.Bundle("testdata/apps/"+name+".js", "app.js", false)
			if err != nil {
				t.Fatal(err)
			}
			shell := servicetest.Shell{Dir: t.TempDir()}
			servicetest.WriteFile(t, shell.Dir, "app.js", string(script))
			service := shell.Serve(t, binary, servicetest.WriteFile(t, shell.Dir, "config.yaml", appConfig))
			expect := func(request string, status int, body, cache string) {
				t.Helper()
				r := servicetest.Do(t, service.Proxy, request, "", "Cookie: user=1")
				if r.Status != status || !strings.Contains(r.Body, body) || !strings.Contains(r.Header.Get("Cache-Status"), cache) || r.Header["Set-Cookie"] != nil {
					t.Errorf("%s: got %+v, want %d, %q and %q", request, r, status, body, cache)
				}
			}
			const user = `{"id":"a b","page":"2","greeting":"hello","cookie":null}`
			expect("GET /users/a%20b?page=2", http.StatusOK, user, "uri-miss")
			expect("GET /users/a%20b?page=2", http.StatusOK, user, "; hit")
			servicetest.Do(t, service.HTTP, "DELETE /v1/namespaces/app/tags/users", "")
			expect("GET /users/a%20b?page=2", http.StatusOK, user, "fwd=")
			expect("GET /session", http.StatusOK, "", "uri-miss")
			expect("GET /session", http.StatusOK, "", "uri-miss")
			expect("GET /nothing", http.StatusNotFound, "", "")
			expect("POST /users/7", http.StatusMethodNotAllowed, "", "")
		})
	}
}
