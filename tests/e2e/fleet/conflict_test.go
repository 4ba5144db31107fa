package fleet_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const conflictConfig = `version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
redis: { $redis }
shutdown: { delay: 0s }
auth: { tokens: { operator: { sha256: $digest(operator), namespaces: ["*"], scopes: [read, write, admin] } } }
namespaces:
  same: { type: cache }
`

// testTypeConflict starts a cache that has the name of another instance's store.
func testTypeConflict(t *testing.T, binary string) {
	f := &servicetest.Fleet{Binary: binary, Redis: servicetest.StartBackend(t, "standalone")}
	store := f.Add(t, 1, conflictConfig+"  data: { type: store }\n").Start(t)[0]
	cache := f.Add(t, 1, conflictConfig+`  data: { tags: true, loader: { js: { inline: "export const load = () => 'loaded'" } } }`).Start(t)[0]
	const json = "Content-Type: application/json"
	store.Must(t, "PUT data/keys/k", `"only copy"`, json)

	if got := cache.Must(t, "GET data/keys/k", ""); !strings.Contains(got, "loaded") {
		t.Errorf("the cache has answered %s", got)
	}
	cache.Must(t, "DELETE data/keys/k", "")
	if r := cache.Send("PUT data/keys/k", `"copy"`, json); r.Status != http.StatusBadRequest || !strings.Contains(r.Body, "a store's value") {
		t.Errorf("the cache's put: %d %s", r.Status, r.Body)
	}
	if got := store.Must(t, "GET data/keys/k", "", "Cache-Control: max-age=0"); got != `"only copy"` {
		t.Errorf("the store has %s", got)
	}
	for in, want := range map[*servicetest.Instance]string{
		store: "namespace data is a store with codec json here, but a cache with codec json and tags on ",
		cache: "namespace data is a cache with codec json and tags here, but a store with codec json on ",
	} {
		servicetest.Eventually(t, "the status says: "+want, func() bool {
			conflicts := servicetest.Decode[struct{ Conflicts []string }](t, in.Must(t, "GET /admin/v1/status", "")).Conflicts
			return len(conflicts) == 1 && strings.HasPrefix(conflicts[0], want)
		})
	}
	servicetest.Eventually(t, "the namespace's log names the conflict", func() bool {
		return strings.Contains(cache.Must(t, "GET data/logs", ""), "a store's value")
	})
}
