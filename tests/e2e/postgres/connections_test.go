//go:build linux

package postgres_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const connectionsConfig = `  unused: {}
auth: { tokens: { operator: { sha256: [%x], scopes: [admin, read], namespaces: ["*"] } } }
deploy: { key: 0123456789abcdef, dir: state }
tenants: { plans: { basic: { allow: { databases: [main] }, defaults: { loads: { timeout: 30s }, loader: { limits: { timeout: 20s } } } } } }
`

// testTenantConnections lets a tenant with the default limits read 8 keys at once in each of its namespaces.
func testTenantConnections(t *testing.T, binary string) {
	f := newFleet(t, binary, fmt.Sprintf(connectionsConfig, sha256.Sum256([]byte("operator"))), "max_connections=30")
	f.pg.Exec(t, "create publication cocache")
	p := f.start()
	const namespaces = 5
	for _, tenant := range []string{"noisy", "quiet"} {
		var definitions []string
		for i := range namespaces {
			definitions = append(definitions, fmt.Sprintf(`"n%d": {"loader": {"sql": {"database": "main", "query": "select 1 from pg_sleep(0.1)"}}}`, i))
		}
		definition := `{"plan": "basic", "namespaces": {` + strings.Join(definitions, ",") + `}}`
		if r := servicetest.Do(t, p.Admin, "PUT /admin/v1/tenants/"+tenant, definition, operator); r.Status != http.StatusCreated {
			t.Fatalf("create the tenant: %d %s", r.Status, r.Body)
		}
	}
	read := func(tenant string, namespace int) {
		t.Helper()
		r := servicetest.Do(t, p.HTTP, fmt.Sprintf("POST /v1/namespaces/%s%%2Fn%d/batch/get", tenant, namespace), `{"keys": ["1", "2", "3", "4", "5", "6", "7", "8"]}`, operator)
		if strings.Count(r.Body, `"status":200`) != 8 {
			t.Errorf("%s: %d %s", tenant, r.Status, r.Body)
		}
	}
	for i := range namespaces {
		read("noisy", i)
	}
	if row := f.pg.Exec(t, "select count(*) between 1 and 16, count(*) from pg_stat_activity where application_name like 'cocache:noisy%'")[0]; row[0] != "t" {
		t.Errorf("the tenant has %s connections, want 1 to 16", row[1])
	}
	read("quiet", 0)
}
