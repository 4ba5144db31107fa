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

// testPrefixRule follows a tenant's prefix rule, and its sweeps, from a commit to the keys of two instances.
func testPrefixRule(t *testing.T, binary string) {
	const definition = `{"plan": "basic", "namespaces": {"files": {"codec": "string",
		"invalidate-on": [{"database": "main", "table": "folders", "prefix": "{path}"}]}}}`
	const keys = "/v1/namespaces/shop%2Ffiles/keys/"
	f := newFleet(t, binary, fmt.Sprintf(tenantsConfig, sha256.Sum256([]byte("operator"))))
	f.pg.Exec(t, "create table folders (path text primary key); create publication cocache for table folders")
	p := f.start()
	if r := servicetest.Do(t, p.Admin, "PUT /admin/v1/tenants/shop", definition, operator); r.Status != http.StatusCreated {
		t.Fatalf("create the tenant: %d %s", r.Status, r.Body)
	}
	f.awaitFirstSweep(t, "shop")
	other := f.start()
	await := func(key string, status int) {
		t.Helper()
		for _, instance := range []*servicetest.Process{p, other} {
			servicetest.Eventually(t, fmt.Sprint(key, " has the status ", status), func() bool {
				return servicetest.Do(t, instance.HTTP, "GET "+keys+key, "", operator).Status == status
			})
		}
	}
	put := func(key string) {
		t.Helper()
		r := servicetest.Do(t, p.HTTP, "PUT "+keys+key, "old", operator, "Content-Type: text/plain")
		if r.Status != http.StatusNoContent {
			t.Fatalf("put %s: %d %s", key, r.Status, r.Body)
		}
		await(key, http.StatusOK)
	}
	// No scan can start from now on, so the stream would stop if it waited for one.
	f.redis.Do(t, "SET", "cocache:{}!sweep-lease", "test")
	for _, key := range []string{"a:1", "a:2", "ab:1"} {
		put(key)
	}

	f.pg.Exec(t, "insert into folders values ('a:')")
	await("a:1", http.StatusNotFound)
	await("a:2", http.StatusNotFound)
	await("ab:1", http.StatusOK)
	servicetest.Eventually(t, "the log names the rule", func() bool {
		log := servicetest.Do(t, other.Admin, "GET /admin/v1/namespaces/shop%2Ffiles/invalidations", "", operator).Body
		return strings.Contains(log, `"text":"a:","sender":"invalidate-on rule for public.folders"`)
	})

	f.pg.Exec(t, "insert into folders values ('')")
	await("ab:1", http.StatusNotFound)

	for range 2 {
		put("b:1")
		f.pg.Exec(t, "truncate folders")
		await("b:1", http.StatusNotFound)
	}
}
