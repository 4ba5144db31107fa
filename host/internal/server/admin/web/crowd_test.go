package web_test

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"slices"
	"testing"

	"github.com/cocache/cocache/tests/support/browsertest"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var tenantsPicture = flag.String("tenants-picture", "", "write the list of 50 tenants to this PNG file")

// Three quiet tenants fail in different ways, among busier ones that come first in the alphabet.
func TestFailingTenantsAreVisibleWithoutScrolling(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and starts the service")
	}
	t.Parallel()
	const (
		broken    = "team-49"
		revoked   = "team-37"
		misnamed  = "team-28"
		suspended = "team-11"
		height    = 700
	)
	chromium, dir := browsertest.Start(t), t.TempDir()
	shell := servicetest.Shell{Dir: dir, Env: []string{"REDIS=" + redistest.Start(t).Addr, "XDG_CACHE_HOME=" + dir}}
	s := &tenantSite{Process: shell.Start(t, servicetest.Build(t), servicetest.WriteFile(t, dir, "config.yaml", tenantConfig))}
	tokens := map[string]string{}
	for i := range 50 {
		name, namespace := fmt.Sprintf("team-%02d", i), "{}"
		if name == broken {
			namespace = `{"loader": {"js": {"inline": "export function load() { throw new Error('down') }"}}}`
		}
		send(t, s.Admin, "PUT /admin/v1/tenants/"+name, `{"plan": "basic", "namespaces": {"users": `+namespace+`}}`)
		tokens[name] = s.issue(t, name, "app", `"read", "write"`)
	}
	send(t, s.Admin, "DELETE /admin/v1/tenants/"+revoked+"/tokens/app", "")
	send(t, s.Admin, "POST /admin/v1/tenants/"+suspended+"/suspend", "")

	failing := []string{misnamed, revoked, broken}
	for name, token := range tokens {
		bearer, reads := "Authorization: Bearer "+token, 20
		if !slices.Contains(failing, name) {
			servicetest.Do(t, s.HTTP, "PUT /v1/namespaces/users/keys/1", "1", bearer, "Content-Type: application/json")
			reads = 30
		}
		for i := range reads {
			namespace := "users"
			if name == misnamed && i%2 == 0 {
				namespace = "user"
			}
			r := servicetest.Do(t, s.HTTP, "GET /v1/namespaces/"+namespace+"/keys/1", "", bearer)
			if healthy := name != suspended && !slices.Contains(failing, name); healthy != (r.Status == http.StatusOK) {
				t.Fatalf("%s gets %d %s", name, r.Status, r.Body)
			}
		}
	}

	p := open(t, chromium, "http://"+s.Admin+"/#/tenants")
	p.size(1400, height)
	p.enter("#token", "operator")
	p.shows("#tenant-traffic", "50 active tenants, 3 with failures", "unauthorized", "namespace-not-found", "50.0%")
	p.shows("#tenants", suspended+" suspended")
	first := value[[]string](p, fmt.Sprintf(`[...document.querySelectorAll("#tenant-traffic tbody a")].slice(0, 3)
		.filter((a) => scrollY === 0 && a.getBoundingClientRect().bottom <= %d).map((a) => a.textContent)`, height))
	if !slices.Equal(slices.Sorted(slices.Values(first)), failing) || first[2] != misnamed {
		t.Errorf("the first visible tenants are %v", first)
	}
	if *tenantsPicture != "" {
		if err := os.WriteFile(*tenantsPicture, p.picture(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	p.isReadable()
	p.enter(".heading input", "team-11")
	p.counts("#tenant-traffic tbody tr", 1)
	p.shows("#tenant-traffic", "tenant-suspended")
	p.activate(suspended)
	p.shows("#suspended", "Suspended", "tenant resume "+suspended)
}
