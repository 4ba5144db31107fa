package compat_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const fullCacheConfig = `version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
redis: { $redis }
shutdown: { delay: 0s }
auth: { tokens: { operator: { sha256: $digest(operator), namespaces: ["*"], scopes: [read, write, admin] } } }
defaults: { ttl: 1h, storage: { max-bytes: 128KiB } }
namespaces:
  cache: { type: versioned-cache }
  store: { type: store }
`

// TestRollingUpgradeWithAFullCache has the last release fill a cache and a store. Both builds then share the scans.
func TestRollingUpgradeWithAFullCache(t *testing.T) {
	t.Parallel()
	const fitting = 28 // of these values in the quota
	value := `"` + strings.Repeat("v", 4096) + `"`
	fleet := &servicetest.Fleet{Binary: released.Last().Binary(t), Redis: servicetest.StartBackend(t, "standalone")}
	current, all := servicetest.Build(t), fleet.Add(t, 2, fullCacheConfig).Start(t)
	u := &upgrade{T: t}
	replace := func(in *servicetest.Instance) {
		in.Stop()
		in.Binary = current
		in.Start(t)
	}
	put := func(key any, version int) exchange {
		return write(fmt.Sprint("PUT cache/keys/", key), value, fmt.Sprint("Cocache-Version: ", version))
	}
	old := u.of(all[1])
	for i := range fitting {
		old.await(put(i, 5))
		old.await(write(fmt.Sprint("PUT store/keys/", i), value, ""))
	}

	replace(all[0])
	// Both builds get writes, because an instance without any notices a full cache only at a routine scan.
	for i := range fitting {
		attempt := 0
		servicetest.Eventually(t, "the old instance finds the room that the new one makes", func() bool {
			attempt++
			_, _ = u.of(all[0]).try(put(fmt.Sprint("new-", i), attempt)) // which may be refused too
			_, err := old.try(put(fmt.Sprint("old-", i), 1))
			return err == nil
		})
	}
	evicted := 0
	for i := range fitting {
		if _, err := old.try(absent(fmt.Sprint("cache/keys/", i))); err == nil {
			evicted++
		}
		older := put(i, 4)
		older.status = http.StatusConflict
		old.expect(older)
		u.of(all[0]).expect(older)
	}
	if evicted == 0 {
		t.Error("none of the last release's entries was evicted")
	}

	replace(all[1])
	for i := range fitting {
		u.of(all[i%2]).await(put(fmt.Sprint("later-", i), 1))
		u.of(all[i%2]).expect(get(fmt.Sprint("store/keys/", i), value))
	}
}
