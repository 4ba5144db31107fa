package cache_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

var errOrigin = errors.New("the origin is down")

func revalidating(o *cache.Options) {
	o.Policy.TTL, o.Policy.StaleWhileRevalidate = time.Second, time.Minute
}

func staleIfError(o *cache.Options) { o.Policy.TTL, o.Policy.StaleIfError = time.Second, 2*time.Minute }

// expire caches "old" under the key, lets it expire, and changes the row to "new".
func (w *world) expire(i *instance, key string) {
	w.source.set(key, "old")
	i.get(w.t, key)
	time.Sleep(2 * time.Second)
	w.source.set(key, "new")
}

func (i *instance) expectExpired(t *testing.T, key string, why cache.Grace) {
	t.Helper()
	if found := i.expectFrom(t, key, "old", cache.FromStale); found.Grace != why || found.TTL != 0 || found.LocalTTL != 0 || found.StaleFor < time.Second {
		t.Errorf("got %+v, want it marked %v and not cacheable", found, why)
	}
}

func TestOneInstanceRevalidates(t *testing.T) {
	bubble(t, func(w *world) {
		a, b := w.instance(revalidating), w.instance(revalidating)
		w.expire(a, "k")
		release := w.source.hold("k")
		a.expectExpired(t, "k", cache.GraceRevalidating)
		a.expectExpired(t, "k", cache.GraceRevalidating)
		b.expectExpired(t, "k", cache.GraceRevalidating)
		release()
		synctest.Wait()
		a.expectFrom(t, "k", "new", cache.FromL2)
		b.expectFrom(t, "k", "new", cache.FromL1)
		if loads, served := w.source.count("k"), a.Stats().Expired["stale-while-revalidate"]; loads != 2 || served != 2 {
			t.Errorf("%d loads and %d expired answers, want 2 of each", loads, served)
		}
	})
}

func TestBatchRevalidatesInOneCall(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(revalidating, bulk)
		w.expire(a, "a")
		w.expire(a, "b")
		for _, item := range a.GetAll(ctx, []string{"a", "b"}) {
			if item.Lookup.Grace != cache.GraceRevalidating {
				t.Errorf("got %+v", item)
			}
		}
		synctest.Wait()
		if a.expectFrom(t, "b", "new", cache.FromL2); w.source.bulk != 1 {
			t.Errorf("%d batch loads, want 1", w.source.bulk)
		}
	})
}

func TestOutageIsServedFromExpiredValues(t *testing.T) {
	bubble(t, func(w *world) {
		fleet := []*instance{w.instance(staleIfError), w.instance(staleIfError), w.instance(staleIfError, bulk)}
		w.expire(fleet[0], "k")
		w.source.fail("k", errOrigin)
		for range 200 {
			fleet[0].expectExpired(t, "k", cache.GraceError)
			fleet[1].expectExpired(t, "k", cache.GraceError)
			if item := fleet[2].GetAll(ctx, []string{"k"})[0]; item.Lookup.Grace != cache.GraceError {
				t.Fatalf("batch: %+v", item)
			}
			time.Sleep(100 * time.Millisecond)
		}
		if calls := w.source.count("k") - 1; calls < 5 || calls > 20 {
			t.Errorf("%d origin calls in 20s, want retries, but at most one a second", calls)
		}

		time.Sleep(100 * time.Second) // failures do not extend the grace period
		if found, err := fleet[0].Get(ctx, "k"); !errors.Is(err, errOrigin) {
			t.Errorf("after the grace period: %+v, %v", found, err)
		}
	})
}

func TestGraceEndsByTheCurrentSetting(t *testing.T) {
	bubble(t, func(w *world) {
		w.expire(w.instance(revalidating), "k")
		short := w.instance(func(o *cache.Options) { o.Policy.StaleIfError = 500 * time.Millisecond })
		w.source.fail("k", errOrigin)
		if found, err := short.Get(ctx, "k"); !errors.Is(err, errOrigin) {
			t.Errorf("got %+v, %v", found, err)
		}
	})
}

func TestPutValuesHaveAGracePeriod(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(staleIfError)
		succeed(t, a.Put(ctx, "k", []byte("old"), cache.PutOptions{}))
		w.source.fail("k", errOrigin)
		time.Sleep(time.Minute)
		a.expectExpired(t, "k", cache.GraceError)
	})
}

func TestSoftTimeout(t *testing.T) {
	bubble(t, func(w *world) {
		soft := func(o *cache.Options) { o.Policy.Loads.SoftTimeout = 100 * time.Millisecond }
		a, b := w.instance(staleIfError, soft), w.instance(staleIfError, soft)
		w.expire(a, "k")
		release, began := w.source.hold("k"), time.Now()
		loading := async(a, "k")
		time.Sleep(30 * time.Millisecond)
		b.expectExpired(t, "k", cache.GraceTimeout)
		if found := <-loading; found.Grace != cache.GraceTimeout || time.Since(began) != 100*time.Millisecond {
			t.Errorf("after %v: %+v", time.Since(began), found)
		}
		release()
		synctest.Wait()
		b.expectFrom(t, "k", "new", cache.FromL1)

		time.Sleep(2 * time.Second)
		a.expectFrom(t, "k", "new", cache.FromLoader) // a quick load is awaited
	})
}

func TestHangingOriginIsServedFromExpiredValues(t *testing.T) {
	bubble(t, func(w *world) {
		a, b := w.instance(staleIfError, func(o *cache.Options) { o.Policy.Loads.Timeout = 5 * time.Second }), w.instance(staleIfError)
		w.expire(a, "k")
		defer w.source.hold("k")()
		loading := async(a, "k")
		synctest.Wait()
		b.expectExpired(t, "k", cache.GraceTimeout) // after lease-wait
		if found := <-loading; found.Grace != cache.GraceError || w.source.count("k") != 2 {
			t.Errorf("after %d loads: %+v", w.source.count("k"), found)
		}
	})
}

func TestInvalidatedValueGetsNoGrace(t *testing.T) {
	invalidations := map[string]func(t *testing.T, a, b *instance){
		"key": func(t *testing.T, _, b *instance) { succeed(t, b.Invalidate(ctx, "k")) },
		"tag": func(t *testing.T, _, b *instance) { b.invalidateTag(t, "t") },
		"pending": func(t *testing.T, a, _ *instance) {
			a.stage.breakOff("invalidate", &l1.Error{Op: "invalidate", Err: l1.ErrDown})
			succeed(t, a.Invalidate(ctx, "k"))
		},
	}
	for name, invalidate := range invalidations {
		for _, when := range []string{"before expiry", "after expiry", "during the load"} {
			t.Run(name+" "+when, func(t *testing.T) {
				bubble(t, func(w *world) {
					a, b := w.instance(tagged, staleIfError, showing, deafToOthers), w.instance(tagged, staleIfError, showing)
					w.source.set("k", "old")
					a.get(t, "k")
					w.source.fail("k", errOrigin)
					at := func(now string) {
						if now == when {
							invalidate(t, a, b)
						}
					}
					at("before expiry")
					time.Sleep(2 * time.Second)
					at("after expiry")
					a.stage.stageBefore("postpone", func() { at("during the load") })
					if found, err := a.Get(ctx, "k"); !errors.Is(err, errOrigin) {
						t.Errorf("got %+v, %v", found, err)
					}
				})
			})
		}
	}
}

func TestExpiredValueIsNotForEveryReader(t *testing.T) {
	readers := map[string]func(w *world, a *instance) (cache.Lookup, error){
		"latest": func(_ *world, a *instance) (cache.Lookup, error) { return a.Read(ctx, "k", latest) },
		"max-stale": func(_ *world, a *instance) (cache.Lookup, error) {
			return a.Read(ctx, "k", cache.Want{MaxStale: time.Millisecond})
		},
		"forced reload": func(_ *world, a *instance) (cache.Lookup, error) { return a.Read(ctx, "k", cache.Want{Anew: true}) },
		"loader": func(_ *world, a *instance) (cache.Lookup, error) {
			return a.GetWith(ctx, "derived", loader.Func(func(ctx context.Context, _ loader.Request) (loader.Result, error) {
				item := a.GetAll(ctx, []string{"k"})[0]
				return loader.Result{Value: []byte(item.Lookup.Value)}, item.Err
			}))
		},
	}
	for name, read := range readers {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				a := w.instance(revalidating, staleIfError)
				w.expire(a, "k")
				w.source.fail("k", errOrigin)
				if found, err := read(w, a); !errors.Is(err, errOrigin) {
					t.Errorf("got %+v, %v", found, err)
				}
				a.expectExpired(t, "k", cache.GraceError) // the failure has left the value in place
			})
		})
	}
}

func TestWaitersDecideOnExpiredValuesThemselves(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(staleIfError)
		tolerant := cache.Want{MaxStale: time.Hour}
		for _, wants := range [][2]cache.Want{{latest, tolerant}, {tolerant, {MaxStale: policy.Off}}} {
			key := time.Now().String()
			w.expire(a, key)
			w.source.fail(key, errOrigin)
			time.AfterFunc(time.Second, w.source.hold(key))
			results := [2]chan cache.Grace{make(chan cache.Grace), make(chan cache.Grace)}
			for i, want := range wants {
				go func() { found, _ := a.Read(ctx, key, want); results[i] <- found.Grace }()
				synctest.Wait()
			}
			for i, want := range wants {
				if got := <-results[i]; (got == cache.GraceError) != (want == tolerant) {
					t.Errorf("read %d with %+v got grace %q", i, want, got)
				}
			}
		}
	})
}

func TestReaderThatRefusesExpiredValuesDelaysNoOther(t *testing.T) {
	for name, want := range map[string]cache.Want{"latest": latest, "max-stale": {MaxStale: time.Millisecond}} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				a := w.instance(revalidating)
				w.expire(a, "k")
				time.AfterFunc(time.Second, w.source.hold("k"))
				strict := make(chan cache.Lookup)
				go func() { found, _ := a.Read(ctx, "k", want); strict <- found }()
				synctest.Wait()
				a.expectExpired(t, "k", cache.GraceRevalidating)
				if found := <-strict; found.Value != "new" || w.source.count("k") != 2 {
					t.Errorf("after %d loads: %+v", w.source.count("k"), found)
				}
			})
		})
	}
}

func TestRevalidationReplacesTheExpiredValue(t *testing.T) {
	for name, result := range map[string]loader.Result{"absent": {Status: loader.Absent}, "no-store": {Value: []byte("new"), NoStore: true}} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.expire(w.instance(revalidating), "k")
				b := w.instance(revalidating, returning(result))
				b.expectExpired(t, "k", cache.GraceRevalidating)
				synctest.Wait()
				if found := b.get(t, "k"); found.Source == cache.FromStale {
					t.Errorf("got %+v", found)
				}
			})
		})
	}
}

func TestFailureNeverBecomesAbsent(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(staleIfError, func(o *cache.Options) { o.Policy.AbsentTTL = time.Second })
		a.get(t, "k")
		time.Sleep(2 * time.Second)
		w.source.fail("k", errOrigin)
		if found, err := a.Get(ctx, "k"); !errors.Is(err, errOrigin) {
			t.Errorf("got %+v, %v", found, err)
		}
	})
}
