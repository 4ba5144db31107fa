//go:build linux

package postgres_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	sharedConfig = `version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
redis: { addresses: "${REDIS}", command-timeout: 20s }
databases:
  main: { url: "${DATABASE_URL}", replication: { publication: cocache, slot: main, max-lag: 1h, on-max-lag: error } }
auth: { tokens: { operator: { sha256: [%x], scopes: [admin, read, write], namespaces: ["*"] } } }
deploy: { key: 0123456789abcdef, dir: state }
tenants:
  plans:
    basic: { allow: { databases: [main] }, limits: { rules: 2 }, defaults: { ttl: 1h } }
`
	sharedSchema = `create table items (id int primary key, name text); insert into items values (1, 'old');
		create table orders (like items including all); create table drafts (like items including all);
		create publication cocache for table items, orders`
)

// definitionFor has one namespace that selects from a table, and has a rule for each of the others.
func definitionFor(selected string, tables ...string) string {
	var rules []string
	for _, table := range tables {
		rules = append(rules, fmt.Sprintf(`{"database": "main", "table": %q, "key": "{id}"}`, table))
	}
	return fmt.Sprintf(`{"plan": "basic", "namespaces": {"n": {"invalidate-on": [%s],
		"loader": {"sql": {"database": "main", "query": "select * from %s where id = $1"}}}}}`, strings.Join(rules, ", "), selected)
}

// testSharedDatabase has the tenant a make mistakes in the database that it shares with b.
func testSharedDatabase(t *testing.T, binary string) {
	f := newFleet(t, binary, "", "max_prepared_transactions=1")
	f.pg.Exec(t, sharedSchema)
	servicetest.WriteFile(t, f.shell.Dir, "config.yaml", fmt.Sprintf(sharedConfig, sha256.Sum256([]byte("operator"))))
	p := f.start()
	admin := func(request, body string) string { return servicetest.Do(t, p.Admin, request, body, operator).Body }
	if body := admin("PUT /admin/v1/tenants/b", definitionFor("items", "items")); strings.Contains(body, "warnings") {
		t.Errorf("a correct definition: %s", body)
	}
	for _, step := range []struct{ request, definition, want string }{
		{"a", definitionFor("orders", "t0", "t1", "t2"), "has 3 invalidate-on rules, but plan basic allows 2"},
		{"a?dry-run", definitionFor("ordres"), `relation \"ordres\" does not exist`},
		{"a?dry-run", definitionFor("drafts", "drafts"), "table public.drafts is not in the database's publication"},
		{"a", definitionFor("ordres"), `relation \"ordres\" does not exist`},
	} {
		if body := admin("PUT /admin/v1/tenants/"+step.request, step.definition); !strings.Contains(body, step.want) {
			t.Errorf("PUT %s: got %s, want %q", step.request, body, step.want)
		}
	}
	var issued struct{ Token string }
	if err := json.Unmarshal([]byte(admin("POST /admin/v1/tenants/a/tokens", `{"name": "app", "scopes": ["admin"]}`)), &issued); err != nil {
		t.Fatal(err)
	}
	status := func() string {
		return servicetest.Do(t, p.Admin, "GET /readyz?verbose", "", "Authorization: Bearer "+issued.Token).Body
	}
	if body := status(); !strings.Contains(body, `"databases":[]`) {
		t.Errorf("a tenant without rules sees %s", body)
	}

	read := func(tenant string) (int, string) {
		r := servicetest.Do(t, p.HTTP, "GET /v1/namespaces/"+tenant+"%2Fn/keys/1", "", operator)
		return r.Status, r.Body
	}
	awaitName := func(name string) {
		t.Helper()
		servicetest.Eventually(t, "b reads "+name, func() bool { _, body := read("b"); return strings.Contains(body, name) })
	}
	awaitName("old")
	f.pg.Exec(t, "begin; insert into orders values (1, 'new'); prepare transaction 'open'")
	admin("PUT /admin/v1/tenants/a", definitionFor("orders", "orders"))
	servicetest.Eventually(t, "a waits for its sweep", func() bool { return strings.Contains(f.redis.Do(t, "EVAL", checkpoints, "0"), `"pending"`) })
	f.pg.Exec(t, "update items set name = 'new'")
	awaitName("new")
	if code, body := read("a"); code != http.StatusServiceUnavailable {
		t.Errorf("before its sweep, a reads %d %s", code, body)
	}
	if body := status(); !strings.Contains(body, `"state":"streaming"`) || !strings.Contains(body, `"lagBytes":0`) || strings.Contains(body, "degraded") {
		t.Errorf("while a waits, the status is %s", body)
	}
	f.pg.Exec(t, "commit prepared 'open'")
	servicetest.Eventually(t, "a reads its row", func() bool { code, _ := read("a"); return code == http.StatusOK })

	f.pg.Exec(t, "alter publication cocache drop table orders")
	servicetest.Eventually(t, "the record has the new problem", func() bool {
		return strings.Contains(admin("GET /admin/v1/tenants/a", ""), "table public.orders is not in the database's publication")
	})
}
