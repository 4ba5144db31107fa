package cache_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// namespace opens the L1 of a namespace on a client of its own.
func (w *world) namespace(name string) *l1.Namespace {
	client := l1.Open(l1.Options{Addresses: []string{"embedded"}, Dial: w.redis.Dial, Logger: w.log})
	w.t.Cleanup(client.Close)
	return client.Namespace(name, entry.NewNodeID())
}

func (w *world) expectFreed(space cache.Space, name string, want int, keys ...string) {
	w.t.Helper()
	if freed, err := cache.NewKeyspace(space, w.namespace(name)).Evict(ctx, keys, cache.Eviction{}); freed.Entries != want || err != nil {
		w.t.Errorf("cleanup of %q freed %d entries with error %v, want %d", keys, freed.Entries, err, want)
	}
}

func TestCleanupFreesObsoleteEntries(t *testing.T) {
	t.Parallel()
	compressed := func(o *cache.Options) { o.Policy.Compress = policy.Compress{Kind: policy.Zstd, MinBytes: 1} }
	byTag := func(options ...func(*cache.Options)) func(*world) *instance {
		return func(w *world) *instance {
			a := w.instance(append([]func(*cache.Options){tagged}, options...)...)
			a.get(w.t, "k")
			w.expectFreed(a.Cache, "n", 0, "k")
			if got, want := len(a.listed(w.t)) == 1, w.state("k") == "V"; got != want {
				w.t.Errorf("the valid entry is listed: %t, want %t", got, want)
			}
			a.invalidateTag(w.t, "t")
			return a
		}
	}
	for name, outdate := range map[string]func(*world) *instance{
		"tag":            byTag(),
		"compressed":     byTag(compressed),
		"negative entry": byTag(returning(loader.Result{Status: loader.Absent, Tags: []string{"t"}})),
		"long tag list":  byTag(returning(loader.Result{Value: []byte("v"), Tags: append(numberedTags(150), "t")})),
		"generation": func(w *world) *instance {
			w.instance(compressed).get(w.t, "k")
			return w.instance(func(o *cache.Options) { o.Generation = 1 })
		},
		"tags enabled later": func(w *world) *instance {
			w.instance().get(w.t, "k")
			return w.instance(tagged)
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.source.set("k", strings.Repeat("v", 10_000))
				a := outdate(w)
				w.command("SADD", "cocache:{}n:foreign", "member")
				if keys := a.listed(w.t); len(keys) > 0 {
					t.Errorf("%q are listed", keys)
				}
				w.expectFreed(a.Cache, "n", 1, "missing", "k")
				if state := w.state("k"); state != "" {
					t.Errorf("L1 holds state %q", state)
				}
			})
		})
	}
}

func TestCleanupKeepsWhatCanBeServed(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		c := w.chain(policy.Policy{}, anHourOfGrace)
		w.source.set("k", "old")
		c.page.get(t, "k")
		w.source.fail("page", errPageOrigin)
		time.Sleep(time.Minute)
		w.expectFreed(c.rate.Cache, "n", 1, "k") // only its identity is still needed
		w.expectFreed(c.rate.Cache, "n", 0, "k")
		c.expectGrace(t, "old", cache.GraceError)
		w.expectFreed(c.page.Cache, "page", 0, "k")
		c.expectGrace(t, "old", cache.GraceError)

		succeed(t, c.rate.Invalidate(ctx, "k"))
		w.expectFreed(c.page.Cache, "page", 1, "k")
	})
}

func TestCleanupLeavesForeignDataAndRunningLoads(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		a := w.instance(tagged, func(o *cache.Options) { o.Policy.TTL, o.Policy.StaleWhileRevalidate = time.Second, time.Hour })
		_, err := w.namespace("n").PutIfNewer(ctx, "stored", l1.Fill{State: entry.Value, TTL: time.Hour, Version: 1}, false, true)
		succeed(t, err)
		w.command("SET", "cocache:{}n:foreign", strings.Repeat("x", 200))
		w.command("SADD", "cocache:{}n:set", "member")
		w.source.set("k", "v")
		a.get(t, "k")
		time.Sleep(time.Minute)
		release := w.source.hold("k")
		defer release()
		a.get(t, "k")
		synctest.Wait()
		a.invalidateTag(t, "t")
		w.expectFreed(a.Cache, "n", 0, "stored", "foreign", "set", "k")
	})
}

func TestCleanupDoesNotRemoveANewerValue(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		a := w.instance(tagged)
		w.source.set("k", "old")
		a.get(t, "k")
		a.invalidateTag(t, "t")
		w.source.set("k", "new")
		a.stage.stageAfter("witness", func() { w.instance(tagged).get(t, "k") })
		w.expectFreed(a.Cache, "n", 0, "k")
		a.expectFrom(t, "k", "new", cache.FromL1)
	})
}

func TestCleanupLeavesTheVersionAsAFloor(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		in := w.namespace("n")
		o, _ := w.options(func(o *cache.Options) { o.Policy.Type, o.Policy.Tags = policy.VersionedCache, true })
		v, err := cache.NewVersioned(ctx, in, o)
		w.closing(v, err)
		value := l1.Fill{State: entry.Value, TTL: time.Hour, Version: 7} // written without tags, so it is obsolete
		_, err = in.PutIfNewer(ctx, "k", value, true, false)
		succeed(t, err)
		w.expectFreed(v, "n", 1, "k")
		value.Version = 6
		if current, err := in.PutIfNewer(ctx, "k", value, true, false); current != 7 || err != nil || w.state("k") != "T" {
			t.Errorf("put of an older version: at %d, error %v, state %q", current, err, w.state("k"))
		}
	})
}
