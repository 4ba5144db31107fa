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

const standbyNamespaces = `  plain:
    loader: { sql: { database: main, query: "select name from users where id = $1" } }
  batch:
    loader:
      sql: { database: main, key: "{id}", query: "select * from users where id = $1", batch-query: "select * from users where id = any($1)" }
auth: { tokens: { operator: { sha256: [%x], scopes: [admin, read, write, observe], namespaces: ["*"] } } }
deploy: { key: 0123456789abcdef, dir: state }
tenants: { plans: { basic: { allow: { databases: [main] }, defaults: { ttl: 1h } } } }
`

// testStandbyURL reads a standby from the sql loader, a batch and a tenant's script.
func testStandbyURL(t *testing.T, binary string) {
	f := newFleet(t, binary, "")
	f.pg.Exec(t, "create table users (id int primary key, name text); insert into users values (1, 'first'); create role reader login in role pg_read_all_data")
	restore := f.pg.Backup(t)
	standby := f.pg.Standby(t)
	configure := func(standbyURL string) {
		text := strings.Replace(commonConfig, "replication: { publication: cocache, slot: cocache }", "standby-url: "+standbyURL, 1)
		servicetest.WriteFile(t, f.shell.Dir, "config.yaml", text+fmt.Sprintf(standbyNamespaces, sha256.Sum256([]byte("operator"))))
	}
	validate := func(standbyURL string, valid bool, want string) {
		t.Helper()
		configure(standbyURL)
		if out, code := f.command("validate", "config.yaml"); (code == 0) != valid || !strings.Contains(out, want) {
			t.Errorf("validate exits with %d and says %s; want %q", code, out, want)
		}
	}
	validate(f.pg.URL, true, "standby-url: loaders would query the primary, because the server is not a standby")
	validate(standby.URLFor("postgres", "template1"), false, "the standby has another database than the primary: template1")
	validate(standby.URLFor("nobody", "postgres"), false, `role "nobody" does not exist`)
	validate(standby.URLFor("reader", "postgres"), true, "standby-url has the role reader and url has postgres")

	configure(standby.URL)
	p := f.start()
	definition, _, _ := strings.Cut(shopDefinition, ",\n\t\t\"invalidate-on\"")
	if r := servicetest.Do(t, p.Admin, "PUT /admin/v1/tenants/shop", definition+"}}}", operator); r.Status != http.StatusCreated {
		t.Fatalf("create the tenant: %d %s", r.Status, r.Body)
	}
	writes := 0
	readUntil := func(metric, labels string) {
		t.Helper()
		for namespace, read := range map[string][2]string{"plain": {"GET %s/keys/1"}, "shop/users": {"GET %s/keys/1"}, "batch": {"POST %s/batch/get", `{"keys": ["1", "2"]}`}} {
			path := "/v1/namespaces/" + strings.ReplaceAll(namespace, "/", "%2F")
			series := fmt.Sprintf("\n%s{cocache_namespace=%q%s} ", metric, namespace, labels)
			servicetest.Eventually(t, series+"is positive", func() bool {
				writes++
				name := fmt.Sprintf("name %d.", writes)
				f.pg.Exec(t, "update users set name = '"+name+"'")
				servicetest.Do(t, p.HTTP, "DELETE "+path+"/keys/1", "", operator)
				servicetest.Do(t, p.HTTP, "DELETE "+path+"/keys/2", "", operator)
				if r := servicetest.Do(t, p.HTTP, fmt.Sprintf(read[0], path), read[1], operator); !strings.Contains(r.Body, name) {
					t.Fatalf("%s: %d %s, want %s", namespace, r.Status, r.Body, name)
				}
				_, value, found := strings.Cut(servicetest.Do(t, p.HTTP, "GET /metrics", "", operator).Body, series)
				return found && !strings.HasPrefix(value, "0\n")
			})
		}
	}
	readUntil("cocache_standby_queries_total", "")
	resume := standby.PauseReplay(t)
	readUntil("cocache_standby_fallbacks_total", `,reason="lagging"`)
	validate(standby.URL, true, "the standby has not replayed the primary's latest changes")

	resume()
	f.pg.Exec(t, "select pg_switch_wal(); update users set name = 'discarded'")
	servicetest.Eventually(t, "the standby has caught up", func() bool { return standby.Exec(t, "select name from users")[0][0] == "discarded" })
	restore()
	validate(standby.URL, false, "the standby has changes that the primary has lost")
}
