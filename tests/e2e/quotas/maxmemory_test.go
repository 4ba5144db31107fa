package quotas

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const maxMemoryConfig = `version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
redis: { $redis }
deploy: { key: the-key-of-these-instances, dir: state }
shutdown: { delay: 0s }
auth: { tokens: { operator: { sha256: $digest(operator), namespaces: ["*"], scopes: [admin, read, write] } } }
tenants: { plans: { basic: {} } }
namespaces: { unlimited: { codec: raw } }
`

// testMaxMemory has a cache grow to twice what Redis can hold. In a cluster it is a tenant's, and stays far below
// its quota. Otherwise it is the configuration's, and has none.
func testMaxMemory(t *testing.T, binary, mode string) {
	// With its header, a value fills one of the allocator's blocks of 48 KiB. A larger one would take 56 KiB, so that
	// a seventh of the room held no values.
	const room, valueBytes = 24 << 20, 47 << 10
	backend := servicetest.StartBackend(t, mode)
	for _, server := range backend.Servers {
		server.Do(t, "CONFIG", "SET", "maxmemory", fmt.Sprint(3<<20+room/len(backend.Servers))) // an empty server takes up to 3 MiB
	}
	service := servicetest.Fleet{Binary: binary, Redis: backend}
	f := &fleet{service.Add(t, 2, maxMemoryConfig).Start(t), backend.Servers}
	for _, tenant := range []string{"closed", "growing", "small"} {
		f.instance(0).Must(t, "PUT /admin/v1/tenants/"+tenant, `{"plan": "basic", "namespaces": {"cache": {"codec": "raw"}, "store": {"type": "store", "codec": "raw"}}}`)
	}
	random := make([]byte, valueBytes)
	_, _ = rand.Read(random)
	put := func(i int, namespace string, key int) servicetest.Response {
		return f.try(i, fmt.Sprintf("PUT %s/keys/%d", strings.Replace(namespace, "/", "%2F", 1), key), string(random))
	}
	counts := map[string]int{"closed": room * 2 / 3 / valueBytes, "small": 10}
	for tenant, count := range counts {
		for key := range count {
			if r := put(0, tenant+"/cache", key); r.Status != http.StatusNoContent {
				t.Fatalf("%s: %d %s", tenant, r.Status, r.Body)
			}
		}
	}
	f.instance(0).Stop() // no instance has those caches open afterwards
	f.instance(0).Start(t)

	growingCache, growingKeys := "unlimited", "unlimited"
	if mode == "cluster" {
		growingCache, growingKeys = "growing/cache", "growing~*~cache"
	}
	var writers sync.WaitGroup
	var stored, refused, storeWrites atomic.Int64
	deadline := time.Now().Add(2 * time.Minute)
	isGrowing := func() bool { return stored.Load() < 2*room/valueBytes && time.Now().Before(deadline) && !t.Failed() }
	for w := range 4 {
		writers.Go(func() {
			for key := w; isGrowing(); key += 4 {
				switch r := put(w, growingCache, key); {
				case r.Status == http.StatusNoContent:
					stored.Add(1)
				case r.Status == http.StatusServiceUnavailable && strings.Contains(r.Body, "maxmemory"):
					refused.Add(1)
				default:
					t.Errorf("a write to the cache: %d %s", r.Status, r.Body)
				}
			}
		})
	}
	for i := 0; isGrowing(); i++ {
		if r := put(i, "small/store", i%10); r.Status != http.StatusNoContent {
			t.Errorf("a write to the other tenant's store: %d %s", r.Status, r.Body)
		}
		storeWrites.Add(1)
	}
	writers.Wait()
	evicted := f.instances.Metric(t, "cocache_maxmemory_evicted_bytes_total")
	t.Logf("the cache stored %d values and was refused %d, beside %d writes to the store; %.0f bytes were evicted", stored.Load(), refused.Load(), storeWrites.Load(), evicted)
	if time.Now().After(deadline) || evicted < room {
		t.Error("the cache did not store twice Redis's room, or the evictions were not counted")
	}
	closed, growing, small := f.bytesInRedis(t, "closed~*~cache"), f.bytesInRedis(t, growingKeys), f.bytesInRedis(t, "small~*~cache")
	if closed > room/2 || closed < room/4 || growing < room/4 || small < counts["small"]*valueBytes {
		t.Errorf("the closed cache has %d bytes, the growing one %d and the small one %d; want the first two about level, and the last whole", closed, growing, small)
	}
}
