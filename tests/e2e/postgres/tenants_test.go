//go:build linux

package postgres_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	tenantsConfig = `  unused: {}
auth: { tokens: { operator: { sha256: [%x], scopes: [admin, read, write], namespaces: ["*"] } } }
deploy: { key: 0123456789abcdef, dir: state }
tenants:
  idle-timeout: 200ms
  plans: { basic: { allow: { databases: [main] }, defaults: { ttl: 1h } } }
`
	shopDefinition = `{"plan": "basic", "namespaces": {"users": {"codec": "string",
		"loader": {"allow": {"databases": ["main"]}, "js": {"inline":
			"export const load = async (key, ctx) => (await ctx.query('main', 'select name from users where id = $1', [key]))[0].name"}},
		"invalidate-on": [{"database": "main", "table": "users", "key": "{id}"}]}}}`
	operator = "Authorization: Bearer operator"
)

// testClosedNamespace changes a row while the only namespace with a rule for it is closed.
func testClosedNamespace(t *testing.T, binary string) {
	f := newFleet(t, binary, fmt.Sprintf(tenantsConfig, sha256.Sum256([]byte("operator"))))
	f.pg.Exec(t, "create table users (id int primary key, name text); insert into users values (1, 'old'); create publication cocache for table users")
	p := f.start()
	if r := servicetest.Do(t, p.Admin, "PUT /admin/v1/tenants/shop", shopDefinition, operator); r.Status != http.StatusCreated {
		t.Fatalf("create the tenant: %d %s", r.Status, r.Body)
	}
	await := func(value string) {
		t.Helper()
		servicetest.Eventually(t, "the value is "+value, func() bool {
			return servicetest.Do(t, p.HTTP, "GET /v1/namespaces/shop%2Fusers/keys/1", "", operator).Body == value
		})
	}
	f.awaitFirstSweep(t, "shop")
	await("old")

	// A restart closes the namespace without waiting for the minute in which its sweep is remembered.
	p.Signal(t, os.Interrupt)
	p.Wait()
	p = f.start()
	if listed := servicetest.Do(t, p.Admin, "GET /admin/v1/namespaces", "", operator).Body; strings.Contains(listed, "shop") {
		t.Errorf("the start opened the tenant's namespace: %s", listed)
	}
	f.pg.Exec(t, "update users set name = 'new'")
	servicetest.Eventually(t, "the change opens the namespace", func() bool {
		return strings.Contains(servicetest.Do(t, p.Admin, "GET /admin/v1/namespaces", "", operator).Body, `"shop/users"`)
	})
	await("new")

	var usage struct{ Reads, Loads, StorageBytes int }
	servicetest.Eventually(t, "the usage has the load of each process, and the storage", func() bool {
		r := servicetest.Do(t, p.Admin, "GET /admin/v1/tenants/shop/usage", "", operator)
		return json.Unmarshal([]byte(r.Body), &usage) == nil && usage.Reads >= 2 && usage.Loads >= 2 && usage.StorageBytes > 0
	})
}

// testSuspendedTenant changes a row while no client of the tenant may read.
func testSuspendedTenant(t *testing.T, binary string) {
	f := newFleet(t, binary, fmt.Sprintf(tenantsConfig, sha256.Sum256([]byte("operator"))))
	f.pg.Exec(t, "create table users (id int primary key, name text); insert into users values (1, 'old'); create publication cocache for table users")
	p := f.start()
	change := func(request, body string) {
		t.Helper()
		if r := servicetest.Do(t, p.Admin, request, body, operator); r.Status/100 != 2 {
			t.Fatalf("%s: %d %s", request, r.Status, r.Body)
		}
	}
	read := func() string {
		return servicetest.Do(t, p.HTTP, "GET /v1/namespaces/shop%2Fusers/keys/1", "", operator).Body
	}
	isStored := func() bool {
		const entry = `local key = redis.call('KEYS', '*shop*users*:1')[1]; return key and redis.call('GET', key) or ''`
		return strings.Contains(f.redis.Do(t, "EVAL", entry, "0"), "old")
	}
	change("PUT /admin/v1/tenants/shop", shopDefinition)
	f.awaitFirstSweep(t, "shop")
	servicetest.Eventually(t, "the value is stored", func() bool { return read() == "old" && isStored() })

	change("POST /admin/v1/tenants/shop/suspend", "")
	if !isStored() {
		t.Fatal("the suspension has removed the value")
	}
	f.pg.Exec(t, "update users set name = 'new'")
	servicetest.Eventually(t, "the change removes the value", func() bool { return !isStored() })
	change("POST /admin/v1/tenants/shop/resume", "")
	servicetest.Eventually(t, "the value is new", func() bool { return read() == "new" })
}

// awaitFirstSweep waits until a checkpoint covers the rules of a tenant. While it marks their sweep as
// pending, that sweep can still remove values, and the next process would repeat it.
func (f *fleet) awaitFirstSweep(t *testing.T, tenant string) {
	t.Helper()
	servicetest.Eventually(t, "the rules of "+tenant+" are applied", func() bool {
		stored := f.redis.Do(t, "EVAL", checkpoints, "0")
		return strings.Contains(stored, `"`+tenant+"~") && !strings.Contains(stored, `"pending"`)
	})
}

// checkpoints returns the replication checkpoints in Redis.
const checkpoints = `local all = ''
for _, key in ipairs(redis.call('KEYS', '*!replication:*')) do all = all .. redis.call('GET', key) end
return all`
