package quotas

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	quota     = 128 << 10
	valueSize = 4096
	maxWrite  = valueSize + 400 // with its key and header
	attempts  = 10 * quota / valueSize
	full      = http.StatusInsufficientStorage
)

var value = strings.Repeat("v", valueSize)

// flood offers ten times the quota, from two writers per instance. format has a %d for the key.
// It returns the numbers of the requests that succeeded.
func (f *fleet) flood(t *testing.T, format, body string, headers ...string) (succeeded []int) {
	var mu sync.Mutex
	var all sync.WaitGroup
	writers := 2 * len(f.instances)
	for w := range writers {
		all.Go(func() {
			for i := w; i < attempts; i += writers {
				response := f.try(w, fmt.Sprintf(format, i), body, headers...)
				switch {
				case response.Status/100 == 2:
					mu.Lock()
					succeeded = append(succeeded, i)
					mu.Unlock()
				case response.Status != full || !strings.Contains(response.Body, `"limit":"storage.max-bytes"`):
					t.Errorf("request %d: %d %.300s", i, response.Status, response.Body)
				}
			}
		})
	}
	all.Wait()
	return succeeded
}

// checkOvershoot compares a namespace's data with the bound in docs/reference/resources.md. entries is the number
// of values that clients could store or read back.
func (f *fleet) checkOvershoot(t *testing.T, namespace string, entries int) {
	t.Helper()
	stored := entries * valueSize
	if len(f.redis) > 0 {
		stored = f.bytesInRedis(t, namespace)
	} else if f.evictedBytes(t, namespace) > 0 { // only the embedded store's instance can tell what is left
		stored = int(f.instance(0).Metric(t, fmt.Sprintf("cocache_storage_bytes{cocache_namespace=%q}", namespace)))
	}
	bound := quota + len(f.instances)*(quota/32+maxWrite)
	t.Logf("%s holds %d bytes in %d entries; the quota is %d and the bound %d", namespace, stored, entries, quota, bound)
	if stored > bound || entries == 0 {
		t.Errorf("%s holds %d bytes in %d entries, want 1 to %d bytes", namespace, stored, entries, bound)
	}
}

// bytesInRedis adds up keys and contents without the service's help.
func (f *fleet) bytesInRedis(t *testing.T, namespace string) (total int) {
	for _, server := range f.redis {
		client := redis.NewClient(&redis.Options{Addr: server.Addr})
		keys, err := client.Keys(t.Context(), "cocache:{}"+namespace+"[:!]*").Result()
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range keys {
			if strings.HasSuffix(key, "!invalidations") { // logs have their own bounds
				continue
			}
			// One of the two commands fails with WRONGTYPE.
			total += len(key) + len(client.Get(t.Context(), key).Val()) + len(strings.Join(client.SMembers(t.Context(), key).Val(), ""))
		}
		_ = client.Close()
	}
	return total
}

// awaitMeasured waits until every instance reports that the namespace uses from least to most bytes.
func (f *fleet) awaitMeasured(t *testing.T, namespace string, least, most int) {
	t.Helper()
	for _, in := range f.instances {
		servicetest.Eventually(t, fmt.Sprintf("%s uses %d to %d bytes", namespace, least, most), func() bool {
			used := int(in.Metric(t, fmt.Sprintf("cocache_storage_bytes{cocache_namespace=%q}", namespace)))
			return least <= used && used <= most
		})
	}
}

// oversized is a value that never fits, however the estimate moves.
var oversized = strings.Repeat("v", 2*quota)

func (f *fleet) testStore(t *testing.T) {
	stored := f.flood(t, "PUT store/keys/%d", value)
	f.checkOvershoot(t, "store", len(stored))
	f.awaitMeasured(t, "store", len(stored)*valueSize, len(stored)*maxWrite)
	key := "store/keys/" + strconv.Itoa(stored[0])

	f.do(t, 0, full, "PUT "+key, oversized)
	f.do(t, 0, full, "PUT "+key, oversized, "If-Match: *")
	f.do(t, 0, full, "PUT store/keys/new", oversized, "If-None-Match: *")
	if got := f.do(t, 1, http.StatusOK, "GET "+key, "").Body; got != value {
		t.Errorf("a refused write changed the value to %.20q", got)
	}
	for range 2 * quota / valueSize {
		f.do(t, 0, http.StatusNoContent, "PUT "+key, value) // no growth
	}
	f.do(t, 0, http.StatusNoContent, "PUT store.free/keys/neighbor", oversized)

	client := redis.NewClient(&redis.Options{Addr: f.instance(0).Process().RESP, MaxRetries: -1})
	defer func() { _ = client.Close() }()
	for _, command := range [][]any{{"SET", "store:resp", oversized}, {"MSET", "store:resp", oversized}, {"SET", "store:resp", oversized, "NX"}} {
		if err := client.Do(t.Context(), command...).Err(); err == nil || !strings.HasPrefix(err.Error(), "OOM storage-quota-exceeded") {
			t.Errorf("%s: %v", command[0], err)
		}
	}

	for _, i := range stored {
		f.do(t, i, http.StatusNoContent, "DELETE store/keys/"+strconv.Itoa(i), "")
	}
	servicetest.Eventually(t, "deleted keys make room", func() bool {
		return f.try(2, "PUT store/keys/large", strings.Repeat("v", quota*9/10)).Status == http.StatusNoContent
	})
	if refused := f.instance(0).Metric(t, `cocache_storage_refused_total{cocache_namespace="store"}`); refused < 6 {
		t.Errorf("%v refusals were counted", refused)
	}
}

func (f *fleet) testVersionedStore(t *testing.T) {
	stored := f.flood(t, "PUT states/keys/%d", value, "Cocache-Version: 1")
	f.checkOvershoot(t, "states", len(stored))
	key := "states/keys/" + strconv.Itoa(stored[0])
	f.do(t, 0, full, "PUT "+key, oversized, "Cocache-Version: 2")
	f.do(t, 1, http.StatusOK, "GET "+key, "")
	f.do(t, 0, http.StatusNoContent, "DELETE "+key, "", "Cocache-Version: 3")
}

func (f *fleet) testSets(t *testing.T) {
	members := func(prefix string, count int) string {
		var list []string
		for i := range count {
			list = append(list, fmt.Sprintf(`"%s%0511d"`, prefix, i))
		}
		return `{"members":[` + strings.Join(list, ",") + `]}`
	}
	small, large := members("a", valueSize/512), members("b", 2*quota/512)
	stored := f.flood(t, "POST sets/sets/%d/add", small)
	f.checkOvershoot(t, "sets", len(stored))
	f.awaitMeasured(t, "sets", len(stored)*valueSize, len(stored)*maxWrite)
	set := "sets/sets/" + strconv.Itoa(stored[0])
	f.do(t, 0, full, "PUT "+set, large)
	f.do(t, 0, full, "POST "+set+"/add", large)
	for range 3 { // neither grows the set
		f.do(t, 0, http.StatusOK, "POST "+set+"/add", small)
		f.do(t, 0, http.StatusNoContent, "PUT "+set, small)
	}
	f.do(t, 0, http.StatusOK, "POST "+set+"/remove", large)
	f.do(t, 0, http.StatusNoContent, "DELETE "+set, "")
}

func (f *fleet) testCachePuts(t *testing.T) {
	// The flood comes last, because it makes the cache evict.
	for i := range 4 {
		f.do(t, i, http.StatusNoContent, "PUT written/keys/"+strconv.Itoa(i), value)
	}
	const key = "written/keys/0"
	f.do(t, 1, http.StatusOK, "GET "+key, "")
	f.do(t, 0, full, "PUT "+key, oversized)
	f.do(t, 0, http.StatusNotFound, "GET "+key, "")
	f.do(t, 1, http.StatusNotFound, "GET "+key, "", "Cache-Control: max-age=0")

	client := redis.NewClient(&redis.Options{Addr: f.instance(0).Process().RESP, MaxRetries: -1})
	defer func() { _ = client.Close() }()
	if err := client.SetXX(t.Context(), "written:3", oversized, 0).Err(); err == nil || !strings.HasPrefix(err.Error(), "OOM ") {
		t.Errorf("SET XX: %v", err)
	}
	f.do(t, 0, http.StatusNotFound, "GET written/keys/3", "")

	// Of two puts of one key in a batch, the later one decides.
	item := func(i int, text string) string {
		return fmt.Sprintf(`{"key":"%d","value":{"text":%q}}`, i, text)
	}
	batch := `{"items":[` + strings.Join([]string{item(1, "early"), item(1, oversized), item(2, oversized), item(2, "late")}, ",") + `]}`
	response := f.try(0, "POST written/batch/put", batch)
	if strings.Count(response.Body, "storage-quota-exceeded") != 2 {
		t.Errorf("batch: %d %s", response.Status, response.Body)
	}
	f.do(t, 0, http.StatusNotFound, "GET written/keys/1", "")
	f.do(t, 0, http.StatusOK, "GET written/keys/2", "")

	f.checkOvershoot(t, "written", len(f.flood(t, "PUT written/keys/%d", value)))
}

func (f *fleet) testVersionedCache(t *testing.T) {
	f.do(t, 0, http.StatusNoContent, "PUT versions/keys/k", "first", "Cocache-Version: 1")
	f.do(t, 0, full, "PUT versions/keys/k", oversized, "Cocache-Version: 3")
	f.do(t, 1, http.StatusNotFound, "GET versions/keys/k", "")
	f.do(t, 1, http.StatusConflict, "PUT versions/keys/k", "overtaken", "Cocache-Version: 2")
	f.do(t, 1, http.StatusNoContent, "PUT versions/keys/k", "smaller", "Cocache-Version: 3")
	f.do(t, 0, http.StatusConflict, "PUT versions/keys/k", oversized, "Cocache-Version: 2")
	f.do(t, 0, http.StatusOK, "GET versions/keys/k", "", "Cache-Control: max-age=0")
}

// checkLoads reads ten times the quota from a loader whose results take about valueSize bytes in Redis.
func (f *fleet) checkLoads(t *testing.T, namespace string) {
	if served := f.flood(t, "GET "+namespace+"/keys/%d", ""); len(served) != attempts {
		t.Errorf("%d of %d reads were served", len(served), attempts)
	}
	stored := f.instances.Metric(t, `cocache_fills_total{cocache_namespace="`+namespace+`",outcome="stored"}`)
	f.checkOvershoot(t, namespace, int(stored))
	f.do(t, 0, http.StatusNoContent, "DELETE "+namespace+"/keys/0", "")
}

func (f *fleet) testLoads(t *testing.T) { f.checkLoads(t, "loaded") }

// The values are tiny; their tags take the space.
func (f *fleet) testTags(t *testing.T) { f.checkLoads(t, "tagged") }

// testCleanup keeps the cache below 5/8 of its quota, where it never evicts a valid entry.
func (f *fleet) testCleanup(t *testing.T) {
	f.do(t, 0, http.StatusNoContent, "PUT seasons/keys/kept", "valid", "Cocache-Tags: winter")
	for i := range quota / 2 / valueSize {
		f.do(t, 0, http.StatusOK, "GET seasons/keys/spring-"+strconv.Itoa(i), "")
	}
	large := strings.Repeat("v", quota*9/16)
	f.do(t, 0, full, "PUT seasons/keys/large", large)
	f.do(t, 1, http.StatusNoContent, "DELETE seasons/tags/spring", "")
	servicetest.Eventually(t, "obsolete entries make room", func() bool {
		return f.try(0, "PUT seasons/keys/large", large).Status == http.StatusNoContent
	})
	if got := f.do(t, 2, http.StatusOK, "GET seasons/keys/kept", "").Body; got != "valid" {
		t.Errorf("a valid entry became %.20q", got)
	}
}
