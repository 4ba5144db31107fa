package cache_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// The policy of the README's first configuration.
const (
	readmeTTL    = time.Hour
	readmeWindow = 5 * time.Minute
)

// slowly makes each load take a time, and gives its value a TTL unless that is 0.
func slowly(takes, ttl time.Duration) func(*cache.Options) {
	return func(o *cache.Options) {
		rows := o.Loader
		o.Loader = loader.Func(func(ctx context.Context, req loader.Request) (loader.Result, error) {
			time.Sleep(takes)
			res, err := rows.Load(ctx, req)
			res.TTL = ttl
			return res, err
		})
	}
}

func withoutMemory(o *cache.Options) { o.Policy.Local.Disabled = true }

// Each round has a read before the window, and one in it, which may be in its last moment.
func TestNoReadWaitsIfEachWindowHasOne(t *testing.T) {
	seeds := uint64(6)
	if testing.Short() {
		seeds = 2 // without and with memory
	}
	const loadTime = 2 * time.Second
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			bubble(t, func(w *world) {
				r := rand.New(rand.NewPCG(seed, 0))
				start := func() *instance {
					return w.instance(slowly(loadTime, 0), func(o *cache.Options) {
						o.Policy.TTL, o.Policy.RefreshWindow, o.Policy.TTLJitter = readmeTTL, readmeWindow, 0
						o.Policy.Local.Disabled = seed%3 == 0
					})
				}
				w.source.set("k", "v")
				fleet := []*instance{start(), start()}
				expires := time.Now().Add(fleet[0].get(t, "k").TTL + loadTime)
				readAt := func(at time.Time) {
					time.Sleep(time.Until(at))
					i := r.IntN(len(fleet))
					if r.IntN(4) == 0 {
						succeed(t, fleet[i].Close(ctx))
						fleet[i].stage.disconnect()
						fleet[i] = start()
					}
					if found := fleet[i].get(t, "k"); found.Source == cache.FromLoader || time.Now().After(at) {
						t.Fatalf("a read %v before the expiry has waited: %+v", expires.Sub(at), found)
					}
				}
				for round := 1; round <= 4; round++ {
					before := []time.Duration{time.Second, time.Duration(1+r.IntN(30)) * time.Minute}
					readAt(expires.Add(-readmeWindow - before[r.IntN(len(before))]))
					left := []time.Duration{readmeWindow, time.Duration(1+r.IntN(299)) * time.Second, 2 * time.Millisecond}
					readAt(expires.Add(-left[r.IntN(len(left))]))
					time.Sleep(loadTime + time.Second)
					if loads := w.source.count("k"); loads != round+1 {
						t.Fatalf("%d loads after %d windows", loads, round)
					}
					found, err := fleet[0].Read(ctx, "k", cache.Want{MaxAge: policy.Off})
					succeed(t, err)
					expires = time.Now().Add(found.TTL)
				}
			})
		})
	}
}

func TestEveryKindOfRedisHitStartsTheRefresh(t *testing.T) {
	for name, read := range map[string]func(*instance){
		"get":       func(i *instance) { _, _ = i.Get(ctx, "k") },
		"fast read": func(i *instance) { i.stage.glances = true; _, _ = i.Get(ctx, "k") },
		"batch":     func(i *instance) { i.GetAll(ctx, []string{"k", "other"}) },
		"peek":      func(i *instance) { _, _ = i.Peek(ctx, "k") },
		"latest":    func(i *instance) { _, _ = i.Read(ctx, "k", cache.Want{MaxAge: policy.Off}) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.source.set("k", "new")
				a := w.instance(refreshing)
				succeed(t, a.Put(ctx, "k", []byte("old"), cache.PutOptions{}))
				time.Sleep(7 * time.Second)
				read(a)
				synctest.Wait()
				if got := w.raw("k"); got != "Vnew" {
					t.Errorf("Redis has %q", got)
				}
			})
		})
	}
}

// Without memory, each hit reads Redis once, and nothing more.
func TestHitsDoNotAskForARefreshThatIsTaken(t *testing.T) {
	for name, fails := range map[string]bool{"running": false, "paused": true} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.source.set("k", "v")
				a, b := w.instance(refreshing, withoutMemory), w.instance(refreshing, withoutMemory)
				a.get(t, "k")
				time.Sleep(7 * time.Second)
				if fails {
					w.source.fail("k", loader.Failf("down"))
				} else {
					defer w.source.hold("k")()
				}
				a.get(t, "k")
				synctest.Wait()
				for _, i := range []*instance{a, b} {
					i.stage.commands()
					for range 10 {
						i.get(t, "k")
						synctest.Wait()
					}
					if got := i.stage.commands(); got != "read 10" {
						t.Errorf("ten hits have sent %q", got)
					}
				}
			})
		})
	}
}

// The time of the load must not count toward the value's lifetime.
func TestValueThatFitsTheWindowJustExpires(t *testing.T) {
	bubble(t, func(w *world) {
		var warnings []string
		short := slowly(time.Second, 4*time.Second)
		a := w.instance(refreshing, short, func(o *cache.Options) {
			o.Observer = warningObserver{report: func(text string) { warnings = append(warnings, text) }}
		})
		b := w.instance(refreshing, short, withoutMemory)
		w.source.set("loaded", "v")
		w.source.set("again", "v")
		a.get(t, "again")
		a.get(t, "loaded")
		succeed(t, a.Put(ctx, "put", []byte("v"), cache.PutOptions{TTL: 4 * time.Second}))
		succeed(t, a.keyspace().Update(ctx, "updated", func(cache.Current) (cache.Change, error) {
			return cache.Change{Action: cache.Replace, Value: []byte("v"), Expiry: cache.Expiry{TTL: 4 * time.Second}}, nil
		}))
		for range 7 {
			for _, i := range []*instance{a, b} {
				i.GetAll(ctx, []string{"loaded", "put", "updated"})
			}
			time.Sleep(500 * time.Millisecond)
		}
		if loaded, put, updated := w.source.count("loaded"), w.source.count("put"), w.source.count("updated"); loaded != 1 || put+updated != 0 {
			t.Errorf("the keys were loaded %d, %d and %d times", loaded, put, updated)
		}
		if len(warnings) != 1 || !strings.Contains(warnings[0], "its TTL of 4s is within refresh-window = 4s") {
			t.Errorf("warnings: %q", warnings)
		}
	})
}

func TestLoaderDoesNotRefreshItsInput(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "v")
		p := w.pair(refreshing)
		p.input.get(t, "k")
		time.Sleep(7 * time.Second)
		p.derived.get(t, "k")
		synctest.Wait()
		if loads := w.source.count("k"); loads != 1 {
			t.Errorf("the input was loaded %d times, which has ended its dependent", loads)
		}
	})
}

type warningObserver struct {
	cache.NopObserver
	report func(string)
}

func (o warningObserver) Warned(message string) { o.report(message) }
