package cache_test

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

func returning(result loader.Result) func(*cache.Options) {
	return func(o *cache.Options) {
		o.Loader = loader.Func(func(context.Context, loader.Request) (loader.Result, error) { return result, nil })
	}
}

func noNegativeCaching(o *cache.Options) { o.Policy.AbsentTTL = policy.Off }

func TestJitterOnlyShortensLoaderTTL(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(returning(loader.Result{Value: []byte("token"), TTL: time.Hour}),
			func(o *cache.Options) { o.Policy.TTLJitter = 10 })
		seen := map[time.Duration]bool{}
		for i := range 40 {
			ttl := a.get(t, strconv.Itoa(i)).TTL
			if seen[ttl] = true; ttl > time.Hour || ttl < 54*time.Minute {
				t.Errorf("TTL %s, want 54m to 1h", ttl)
			}
		}
		if len(seen) < 35 {
			t.Errorf("only %d distinct TTLs in 40", len(seen))
		}
	})
}

func TestAbsentTTLOffCachesNoMiss(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(noNegativeCaching, bulk)
		external := w.instance(noNegativeCaching, func(o *cache.Options) { o.Loader = nil })
		for _, found := range []cache.Lookup{a.get(t, "k"), a.GetAll(ctx, []string{"k", "other"})[0].Lookup} {
			if found != (cache.Lookup{Kind: cache.Absent, Source: cache.FromLoader}) {
				t.Errorf("got %+v, want an absent result that is not stored", found)
			}
		}
		external.get(t, "k")
		w.source.set("k", "v")
		a.expect(t, "k", "v", cache.NotDegraded)
		external.expect(t, "k", "v", cache.NotDegraded)

		explicit := w.instance(noNegativeCaching, returning(loader.Result{Status: loader.Absent, TTL: time.Minute}))
		if found := explicit.get(t, "explicit"); found.TTL != time.Minute {
			t.Errorf("the loader's own TTL was ignored: %+v", found)
		}

		w.redis.Close()
		a.get(t, "degraded")
		w.source.set("degraded", "v")
		a.expect(t, "degraded", "v", cache.RedisDown)
	})
}

func TestAbsentTTLOffStillRemovesDeletedValue(t *testing.T) {
	for _, forced := range []bool{false, true} {
		bubble(t, func(w *world) {
			gone := returning(loader.Result{Status: loader.Absent})
			a, b := w.instance(noNegativeCaching, refreshing, gone), w.instance(refreshing)
			w.trust()
			w.source.set("k", "v")
			b.get(t, "k")
			a.get(t, "k")
			time.Sleep(6 * time.Second) // into the refresh window
			if _, err := a.Read(ctx, "k", cache.Want{Anew: forced}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Millisecond)
			if found := a.get(t, "k"); found.Kind != cache.Absent {
				t.Errorf("forced=%v: got %+v", forced, found)
			}
			if found, held := b.AtHand(ctx, "k"); forced && held {
				t.Errorf("another instance still holds %+v after a forced reload", found)
			}
		})
	}
}
