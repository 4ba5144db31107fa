package cache_test

import (
	"math"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/tests/support/wire"
)

var everything = cache.Eviction{Free: math.MaxInt64}

// beforeDiscard runs a function when the first discard has been sent, and before Redis gets it.
type beforeDiscard struct{ do func() }

func (b beforeDiscard) Sent(c wire.Command) wire.Fate {
	if s, ok := c.Script(); ok && s.Verb == "discard" {
		b.do()
	}
	return wire.Fate{}
}

func (beforeDiscard) Answered(wire.Command, wire.Message) wire.Fate { return wire.Fate{} }
func (beforeDiscard) Left(wire.Part)                                {}

// evict runs an eviction on connections of its own. between runs after its choice and before its removal.
func (w *world) evict(space cache.Space, goal cache.Eviction, between func(), keys ...string) cache.Freed {
	w.t.Helper()
	tap := wire.New(w.redis.Dial)
	tap.Judged(beforeDiscard{sync.OnceFunc(between)})
	client := l1.Open(l1.Options{Addresses: []string{"embedded"}, Dial: tap.Dial, Logger: w.log})
	defer client.Close()
	freed, err := cache.NewKeyspace(space, client.Namespace("n", entry.NewNodeID())).Evict(ctx, keys, goal)
	succeed(w.t, err)
	return freed
}

func nothing() {}

func (w *world) expectStates(want string, keys ...string) {
	w.t.Helper()
	var got string
	for _, key := range keys {
		got += (w.state(key) + "-")[:1]
	}
	if got != want {
		w.t.Errorf("%q have the states %s, want %s", keys, got, want)
	}
}

// versionedCache opens a versioned cache whose values last an hour, and whose tombstones a day.
func (w *world) versionedCache() *cache.Versioned {
	o, _ := w.options(func(o *cache.Options) {
		o.Policy.Type, o.Policy.TTL, o.Policy.TombstoneTTL = policy.VersionedCache, time.Hour, 24*time.Hour
	})
	v, err := cache.NewVersioned(ctx, w.namespace("n"), o)
	w.closing(v, err)
	return v
}

func putVersion(v *cache.Versioned, version uint64) error {
	return v.PutIfNewer(ctx, "k", []byte(strings.Repeat("v", 1000)), version, cache.PutOptions{TTL: time.Hour})
}

func TestEvictionTakesTheLargestProductOfAgeAndSize(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		a := w.instance(func(o *cache.Options) { o.Policy.TTL = time.Hour })
		keys := []string{"old and small", "middle", "new and large"}
		for i, size := range []int{100, 5000, 8000} { // 3, 2 and 1 minutes old
			succeed(t, a.Put(ctx, keys[i], []byte(strings.Repeat("v", size)), cache.PutOptions{}))
			time.Sleep(time.Minute)
		}
		sizes, err := w.namespace("n").Sizes(ctx, keys)
		succeed(t, err)
		if freed := w.evict(a.Cache, cache.Eviction{Free: 1}, nothing, keys...); freed != (cache.Freed{Entries: 1, Bytes: sizes[1], EvictedBytes: sizes[1]}) {
			t.Errorf("freed %+v, want the %d bytes of one entry", freed, sizes[1])
		}
		w.expectStates("V-V", keys...)
		w.evict(a.Cache, cache.Eviction{Free: math.MaxInt64, Keep: sizes[0]}, nothing, keys...)
		w.expectStates("V--", keys...)
	})
}

func TestEvictionTakesDeadEntriesFirst(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		a := w.instance(tagged)
		succeed(t, a.Put(ctx, "valid", []byte(strings.Repeat("v", 5000)), cache.PutOptions{}))
		w.source.set("k", "v")
		a.get(t, "k")
		a.invalidateTag(t, "t")
		if freed := w.evict(a.Cache, cache.Eviction{Free: 1}, nothing, "valid", "k"); freed.Bytes == 0 || freed.EvictedBytes != 0 {
			t.Errorf("freed %+v, want no bytes that count as evicted", freed)
		}
		w.expectStates("V-", "valid", "k")
	})
}

func TestEvictionLeavesLeasesRefreshesTombstonesAndStores(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		a := w.instance(func(o *cache.Options) { o.Policy.TTL, o.Policy.StaleWhileRevalidate = time.Second, time.Hour })
		in := w.namespace("n")
		_, err := in.PutIfNewer(ctx, "stored", l1.Fill{State: entry.Value, TTL: time.Hour, Version: 1}, false, true)
		succeed(t, err)
		_, _, err = in.DropIfNewer(ctx, "deleted", 7, l1.Remains{TombstoneTTL: time.Hour})
		succeed(t, err)
		w.source.set("refreshed", "v")
		a.get(t, "refreshed")
		time.Sleep(time.Minute)
		defer w.source.hold("refreshed")()
		a.get(t, "refreshed")
		synctest.Wait()
		_, err = in.Read(ctx, "leased", l1.Ask{Lease: true, LeaseTTL: time.Minute, MaxValueBytes: 1000})
		succeed(t, err)

		keys := []string{"stored", "deleted", "refreshed", "leased"}
		w.evict(a.Cache, everything, nothing, keys...)
		w.expectStates("VTVL", keys...)
	})
}

func TestCleanupSparesTheAnchorOfCallersEntries(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		a := w.instance(w.forCallers)
		w.source.set("k", "row")
		a.expectFor(t, "ada", "row", cache.FromLoader)
		keys := []string{"k", user("ada").EntryKey}
		w.expectFreed(a.Cache, "n", 0, keys...)
		w.instance(w.forCallers).expectFor(t, "ada", "row", cache.FromL1)

		// Once the anchor is evicted, an invalidation finds nothing to remove, and must still end the entry.
		w.evict(a.Cache, everything, nothing, "k")
		w.source.set("k", "new row")
		succeed(t, a.Invalidate(ctx, "k"))
		a.expectFor(t, "ada", "new row", cache.FromLoader)
	})
}

func TestInvalidationReachesTheCopiesOfAnEvictedEntry(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		a, b := w.instance(), w.instance()
		w.trust()
		w.source.set("k", "old")
		a.get(t, "k")
		w.evict(b.Cache, everything, nothing, "k")
		w.expectStates("-", "k")
		a.expectFrom(t, "k", "old", cache.FromL2)
		w.source.set("k", "new")
		succeed(t, b.Invalidate(ctx, "k"))
		synctest.Wait()
		a.expectFrom(t, "k", "new", cache.FromLoader)
	})
}

func TestEvictedVersionKeepsOlderOnesOut(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		v := w.versionedCache()
		succeed(t, putVersion(v, 7))
		succeed(t, v.PutIfNewer(ctx, "tiny", []byte("v"), 1, cache.PutOptions{}))
		w.evict(v, everything, nothing, "k", "tiny")
		w.expectStates("TV", "k", "tiny") // a tombstone would be as large as the tiny entry
		time.Sleep(time.Hour - time.Second)
		if putVersion(v, 6) == nil {
			t.Error("an older version was stored before the evicted one would have expired")
		}
		time.Sleep(time.Minute)
		w.expectStates("-", "k")

		succeed(t, putVersion(v, 8))
		w.evict(v, everything, nothing, "k")
		succeed(t, putVersion(v, 8)) // the evicted version may come back
	})
}

// Each change comes after the eviction has chosen version 7 of the key, and before Redis gets the removal.
func TestEvictionLosesToEveryChangeAfterItsChoice(t *testing.T) {
	t.Parallel()
	const key = "cocache:{}n:k"
	copyKey := func(w *world, from, to string) {
		w.command("EVAL", "return redis.call('SET', KEYS[2], redis.call('GET', KEYS[1]))", "2", from, to)
	}
	for name, c := range map[string]struct {
		change  func(*world, *cache.Versioned) (after func())
		state   string
		refused uint64 // a version that must not be stored afterwards
	}{
		"write": {state: "V", refused: 8, change: func(w *world, v *cache.Versioned) func() {
			succeed(w.t, putVersion(v, 9))
			return nothing
		}},
		"invalidation": {state: "T", refused: 8, change: func(w *world, v *cache.Versioned) func() {
			succeed(w.t, v.InvalidateIfNewer(ctx, "k", 9))
			return nothing
		}},
		"refresh": {state: "V", refused: 8, change: func(w *world, _ *cache.Versioned) func() {
			in := w.namespace("n")
			reading, err := in.Read(ctx, "k", l1.Ask{Lease: true, LeaseTTL: time.Minute, RefreshWindow: 2 * time.Hour, MaxValueBytes: 1 << 20})
			succeed(w.t, err)
			return func() {
				filled, err := in.Fill(ctx, "k", reading.Token, l1.Fill{State: entry.Value, TTL: time.Hour, Version: 9, Versions: true})
				if err != nil || !filled.Stored {
					w.t.Errorf("the refresh's fill: %+v, %v", filled, err)
				}
			}
		}},
		// The promoted replica has only version 5. The removal must not act as if it had version 7.
		"failover": {state: "V", refused: 4, change: func(w *world, v *cache.Versioned) func() {
			copyKey(w, "replica", key)
			return nothing
		}},
		"failover and a write": {state: "V", refused: 8, change: func(w *world, v *cache.Versioned) func() {
			copyKey(w, "replica", key)
			succeed(w.t, putVersion(v, 9))
			return nothing
		}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				v := w.versionedCache()
				succeed(t, putVersion(v, 5))
				copyKey(w, key, "replica")
				succeed(t, putVersion(v, 7))
				var after func()
				if freed := w.evict(v, everything, func() { after = c.change(w, v) }, "k"); freed != (cache.Freed{}) {
					t.Errorf("freed %+v", freed)
				}
				after()
				w.expectStates(c.state, "k")
				if putVersion(v, c.refused) == nil {
					t.Errorf("version %d was stored", c.refused)
				}
			})
		})
	}
}
