package remoteleases_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// expect sends a request such as "POST users/keys/7/lease", and checks the status and a part of the body.
func expect(t *testing.T, s servicetest.Service, status int, part, request, body string, headers ...string) servicetest.Response {
	t.Helper()
	response := servicetest.Do(t, s.HTTP, servicetest.InNamespace(request), body, headers...)
	if response.Status != status || !strings.Contains(response.Body, part) {
		t.Fatalf("%s: got %d %s, want %d with %q", request, response.Status, response.Body, status, part)
	}
	return response
}

// lease returns the header with the ticket of a new lease.
func lease(t *testing.T, s servicetest.Service, path string) string {
	t.Helper()
	var grant struct{ Ticket string }
	decode(t, expect(t, s, http.StatusCreated, `"leaseMs":`, "POST "+path+"/lease", "").Body, &grant)
	return "Cocache-Ticket: " + grant.Ticket
}

func (f *fleet) testHTTP(t *testing.T) {
	overtaken := lease(t, f.a, "users/keys/7")
	expect(t, f.b, 204, "", "DELETE users/keys/7", "")
	expect(t, f.a, 409, "fill-refused", "POST users/keys/7/fill", `"old"`, overtaken)

	released := lease(t, f.a, "users/keys/7")
	expect(t, f.b, 202, `{"reason":"held"}`, "POST users/keys/7/lease", "", "Prefer: return=minimal, wait=0")
	expect(t, f.b, 204, "", "POST users/keys/7/release", "", released)
	expect(t, f.b, 204, "", "POST users/keys/7/release", "", released)

	ticket := lease(t, f.a, "users/keys/7")
	if ttl := expect(t, f.b, 204, "", "POST users/keys-b64/Nw/fill?ttl=1h", `"new"`, ticket).Header.Get("Cocache-TTL"); ttl != "3600" {
		t.Errorf("Cocache-TTL is %q", ttl)
	}
	for _, replayed := range []string{overtaken, released, ticket} {
		expect(t, f.a, 409, "fill-refused", "POST users/keys/7/fill", `"replayed"`, replayed)
	}
	for _, forged := range []string{"", "Cocache-Ticket: " + strings.Repeat("A", 32), lease(t, f.a, "users/keys/8"), lease(t, f.a, "hasty/keys/7")} {
		expect(t, f.a, 400, "invalid-ticket", "POST users/keys/7/fill", `"forged"`, forged)
		expect(t, f.a, 400, "invalid-ticket", "POST users/keys/7/release", "", forged)
	}
	expect(t, f.a, 200, `"new"`, "POST users/keys/7/lease", "", "Cache-Control: max-age=0")
	expect(t, f.b, 200, `"new"`, "GET users/keys/7", "")

	expect(t, f.b, 204, "", "POST users/keys/gone/fill?absent=true", "", lease(t, f.a, "users/keys/gone"))
	expect(t, f.a, 404, "key-not-found", "POST users/keys/gone/lease", "")
	expect(t, f.b, 202, `{"reason":"lease-wait"}`, "POST hasty/keys/7/lease", "")

	expect(t, f.a, 204, "", "DELETE orders/keys/1", "", "Cocache-Version: 5")
	expect(t, f.a, 409, "version is older", "POST orders/keys/1/fill", "4", lease(t, f.a, "orders/keys/1"), "Cocache-Version: 4")
	expect(t, f.a, 204, "", "POST orders/keys/1/fill", "5", lease(t, f.a, "orders/keys/1"), "Cocache-Version: 5")

	// The quota applies once the namespace has been measured.
	attempt := 0
	servicetest.Eventually(t, "the quota refuses a fill", func() bool {
		attempt++
		key := fmt.Sprint("small/keys/", attempt)
		response := servicetest.Do(t, f.a.HTTP, "POST /v1/namespaces/"+key+"/fill", strings.Repeat("1", 1000), lease(t, f.a, key))
		return response.Status == 409 && strings.Contains(response.Body, "storage.max-bytes")
	})

	metrics := servicetest.Do(t, f.a.HTTP, "GET /metrics", "").Body
	for _, series := range []string{`outcome="granted"} 5`, `outcome="refused"} 4`, `outcome="invalid-ticket"} 6`} {
		if !strings.Contains(metrics, `cocache_remote_leases_total{cocache_namespace="users",`+series+"\n") {
			t.Errorf("the metrics lack %s", series)
		}
	}
}

func (f *fleet) testHTTPErrors(t *testing.T) {
	const fill = "POST narrow/keys/1/fill"
	ticket := lease(t, f.a, "narrow/keys/1")
	expect(t, f.a, 503, "loads.max-concurrent", "POST narrow/keys/2/lease", "")
	expect(t, f.a, 409, "wrong-type", "POST sessions/keys/1/lease", "")
	expect(t, f.a, 405, "use POST", "GET narrow/keys/1/lease", "")
	expect(t, f.a, 400, "no-cache", "POST narrow/keys/1/lease", "", "Cache-Control: no-cache")
	expect(t, f.a, 400, "invalid-value", fill, "{", ticket)
	expect(t, f.a, 413, "value-too-large", fill, strings.Repeat("1", 1025), ticket)
	expect(t, f.a, 415, "unsupported-media-type", fill, "1", ticket, "Content-Type: text/html")
	expect(t, f.a, 400, "invalid-ttl", fill+"?ttl=soon", "1", ticket)
	expect(t, f.a, 400, "true or false", fill+"?absent=yes", "", ticket)
	expect(t, f.a, 400, "no body", fill+"?absent=true", "1", ticket)
	expect(t, f.a, 400, "precondition-unsupported", fill, "1", ticket, "Cocache-Version: 1")
	expect(t, f.a, 400, "invalid-tag", fill, "1", ticket, "Cocache-Tags: x")
	expect(t, f.a, 204, "", fill, "1", ticket)                                                              // none of these errors used the ticket
	expect(t, f.a, 200, "1", "POST narrow/keys/1/lease", "", "Cache-Control: no-cache", "Pragma: no-cache") // as fetch adds them
	lease(t, f.a, "narrow/keys/2")
}

// Losing Redis's data ends the open leases and nothing else: there is no shared key to restore.
func (f *fleet) testDataLoss(t *testing.T) {
	lost := lease(t, f.a, "users/keys/lost")
	f.redis.Do(t, "FLUSHALL")
	expect(t, f.b, 409, "fill-refused", "POST users/keys/lost/fill", "1", lost)
	expect(t, f.b, 204, "", "POST users/keys/lost/fill", "2", lease(t, f.a, "users/keys/lost"))
}
