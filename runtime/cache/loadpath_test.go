package cache_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
)

func TestForcedReloadOfUnreadableEntryReachesOtherInstances(t *testing.T) {
	bubble(t, func(w *world) {
		a, b := w.instance(), w.instance()
		w.source.set("k", "old")
		b.get(w.t, "k")
		w.command("SET", "cocache:{}n:k", "garbage")
		w.source.set("k", "new")
		if _, err := a.Read(ctx, "k", cache.Want{Anew: true}); err != nil {
			w.t.Fatal(err)
		}
		synctest.Wait()
		if found := b.get(w.t, "k"); found.Value != "new" {
			w.t.Errorf("the other instance got %+v", found)
		}
	})
}

func TestRefreshBacksOffWhenRedisRejectsItsFill(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(func(o *cache.Options) { o.Policy.TTL, o.Policy.RefreshWindow = 4*time.Second, 2*time.Second })
		w.source.set("k", "v")
		a.get(w.t, "k")
		a.stage.commands()
		a.stage.breakOff("fill", refusedByRedis)
		time.Sleep(3 * time.Second)
		a.get(w.t, "k")
		synctest.Wait()
		w.wantCommands(a, "read 1 fill 1 postpone 1")
	})
}

func TestBatchLoadsForeignKeysInTheSameCall(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(bulk)
		keys := []string{"x", "y"}
		for _, key := range keys {
			w.source.set(key, key)
			w.command("SADD", "cocache:{}n:"+key, "member")
		}
		for i, item := range a.GetAll(ctx, keys) {
			if item.Lookup.Value != keys[i] || item.Lookup.Degraded != cache.ForeignContent {
				w.t.Errorf("%s: got %+v", keys[i], item)
			}
		}
		w.wantCommands(a, "read 1")
		if w.source.bulk != 1 {
			w.t.Errorf("%d LoadAll calls, want 1", w.source.bulk)
		}
	})
}
