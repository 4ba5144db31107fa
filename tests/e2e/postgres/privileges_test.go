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
	privilegesConfig = `version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
redis: { addresses: "${REDIS}", command-timeout: 20s }
databases:
  a: { url: "%s", replication: { url: "${DATABASE_URL}", publication: cocache, slot: a } }
auth: { tokens: { operator: { sha256: [%x], scopes: [admin, read, write], namespaces: ["*"] } } }
deploy: { key: 0123456789abcdef, dir: state }
tenants:
  plans:
    basic: { allow: { databases: ["{tenant}"] }, defaults: { ttl: 1h } }
    trusted: { allow: { databases: ["{tenant}"], row-security-tables: [notes] }, defaults: { ttl: 1h } }
`
	privilegesSchema = `create role a login; create schema b;
		create table b.staff (id int primary key, name text, salary int); alter table b.staff replica identity full;
		insert into b.staff values (1, 'ada', 71000);
		create table own (id int primary key); create table notes (id int primary key);
		alter table notes enable row level security; grant select on own, notes to a;
		create publication cocache for all tables`
	privilegesDefinition = `{"plan": %q, "namespaces": {"n": {"codec": "raw", "invalidate-on": [
		{"database": "a", "table": "b.staff", "key": "{name}:{salary}"},
		{"database": "a", "table": "notes", "key": "note:{id}"},
		{"database": "a", "table": "own", "key": "own:{id}"}]}}}`
	forbiddenTable = "table b.staff does not exist, or the loaders' role cannot select from it"
	securedTable   = "table public.notes has row-level security"
)

// testPrivileges has a tenant with rules for a table that its role cannot read, and for one with row-level security.
func testPrivileges(t *testing.T, binary string) {
	f := newFleet(t, binary, "")
	f.pg.Exec(t, privilegesSchema)
	database := f.pg.Exec(t, "select current_database()")[0][0]
	servicetest.WriteFile(t, f.shell.Dir, "config.yaml", fmt.Sprintf(privilegesConfig, f.pg.URLFor("a", database), sha256.Sum256([]byte("operator"))))
	p := f.start()
	admin := func(request, body, token string) string {
		t.Helper()
		r := servicetest.Do(t, p.Admin, request, body, token)
		if r.Status >= http.StatusMultipleChoices {
			t.Fatalf("%s: %d %s", request, r.Status, r.Body)
		}
		return r.Body
	}
	tokenOf := func(tenant string) string {
		var issued struct{ Token string }
		body := admin("POST /admin/v1/tenants/"+tenant+"/tokens", `{"name": "app", "scopes": ["admin", "read", "write"]}`, operator)
		if err := json.Unmarshal([]byte(body), &issued); err != nil {
			t.Fatal(err)
		}
		return "Authorization: Bearer " + issued.Token
	}
	for _, request := range []string{"PUT /admin/v1/tenants/a?dry-run", "PUT /admin/v1/tenants/a"} {
		body := admin(request, fmt.Sprintf(privilegesDefinition, "basic"), operator)
		if !strings.Contains(body, forbiddenTable) || !strings.Contains(body, securedTable) || strings.Contains(body, "invalidate-on[2]") {
			t.Errorf("%s: %s", request, body)
		}
	}
	admin("PUT /admin/v1/tenants/b", `{"plan": "basic"}`, operator)
	a, b := tokenOf("a"), tokenOf("b")
	for _, request := range []string{"GET /admin/v1/tenants/a", "GET /readyz?verbose"} {
		servicetest.Eventually(t, request+" has the reasons", func() bool {
			body := admin(request, "", a)
			return strings.Contains(body, forbiddenTable) && strings.Contains(body, securedTable)
		})
	}
	for _, request := range []string{"GET /admin/v1/tenants/b", "GET /readyz?verbose"} {
		if body := admin(request, "", b); strings.Contains(body, "staff") {
			t.Errorf("another tenant's %s: %s", request, body)
		}
	}

	key := func(method, name, body string) int {
		return servicetest.Do(t, p.HTTP, method+" /v1/namespaces/n/keys/"+name, body, a).Status
	}
	// A row of the table own marks the point up to which the changes are applied.
	marks := 0
	change := func(sql string) {
		marks++
		mark := fmt.Sprint("own:", marks)
		key("PUT", mark, "x")
		f.pg.Exec(t, fmt.Sprintf("%s; insert into own values (%d)", sql, marks))
		servicetest.Eventually(t, mark+" is invalidated", func() bool { return key("GET", mark, "") != http.StatusOK })
	}
	survives := func(name, sql string) bool {
		key("PUT", name, "x")
		change(sql)
		change("select")
		return key("GET", name, "") == http.StatusOK
	}
	f.awaitFirstSweep(t, "a")
	if !survives("ada:71000", "update b.staff set salary = 78000") || !survives("note:1", "insert into notes values (1)") {
		t.Error("a rule has revealed a row that the role cannot select")
	}

	if body := admin("PUT /admin/v1/tenants/a", fmt.Sprintf(privilegesDefinition, "trusted"), operator); strings.Contains(body, securedTable) {
		t.Errorf("the plan's grant is ignored: %s", body)
	}
	servicetest.Eventually(t, "the namespace is swept", func() bool { return key("GET", "note:1", "") != http.StatusOK })
	if survives("note:2", "insert into notes values (2)") {
		t.Error("the rule that the plan grants is not applied")
	}
}
