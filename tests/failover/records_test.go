package failover_test

// These tests keep the records of pending invalidations on real servers that are in trouble.

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/servicetest"
)

func TestCacheOutlivesTheShardOfItsRecords(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartMasters(t, 3, 0)
	ownerOf := func(key string) *redistest.Server { return cluster.Owner(t, cluster.Slot(t, key)) }
	lost := ownerOf(transientCaches)
	find := func(format string, onLostShard bool) int {
		i := 0
		for (ownerOf(fmt.Sprintf(format, i)) == lost) != onLostShard {
			i++
		}
		return i
	}
	near, far := fmt.Sprint("n", find("cocache:{}n%d!prefixes", true)), fmt.Sprint("n", find("cocache:{}n%d!prefixes", false))
	keyOf := map[string]string{}
	for _, name := range []string{near, far} {
		keyOf[name] = fmt.Sprint(find("cocache:{}"+name+":%d", false))
	}
	o := l1.Options{Addresses: []string{ownerOf("cocache:{}" + far + "!prefixes").Addr}, CommandTimeout: 5 * time.Second}
	running, caches := start(t, o, new(source)), map[string]*cache.Cache{}
	for name, key := range keyOf {
		caches[name], _ = running.open(name, policy.Policy{}, nil)
		check(t, caches[name].Put(ctx, key, []byte("v"), cache.PutOptions{}))
		wantValue(t, caches[name], key, "v")
	}
	lost.Kill(t)
	wantHit := func(c *cache.Cache, key string) {
		servicetest.Eventually(t, "a hit in Redis", func() bool {
			c.ClearLocal() // as a lost subscription does
			found, err := c.Get(ctx, key)
			return err == nil && found.Source == cache.FromL1
		})
	}
	for name, key := range keyOf {
		wantHit(caches[name], key)
	}
	later, _ := start(t, o, new(source)).open(far, policy.Policy{}, nil)
	wantHit(later, keyOf[far])

	if outcome := caches[near].InvalidatePrefixes(ctx, []string{"other/"})[0]; !outcome.Queued {
		t.Errorf("the invalidation was not queued: %+v", outcome)
	}
	if found, err := caches[near].Get(ctx, keyOf[near]); err == nil && found.Source == cache.FromL1 {
		t.Error("a copy of the record that may lack an invalidation was used")
	}
	gone, cancel := context.WithCancel(ctx)
	cancel()
	_ = caches[near].Close(gone) // drops the queued invalidation
}

// A volatile policy evicts the keys with an expiry first, and here the store has none.
func TestSweepEndsOnAFullRedis(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	i := start(t, l1.Options{Addresses: []string{server.Addr}, CommandTimeout: 10 * time.Second}, new(source))
	server.Do(t, "CONFIG", "SET", "maxmemory-policy", "volatile-lru")
	server.Do(t, "CONFIG", "SET", "maxmemory", "1")
	limit, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	check(t, errorOf(i.rows.InvalidateEverything(limit)))
}
