package cache_test

import (
	"testing"
	"testing/synctest"

	"github.com/cocache/cocache/internal/caller"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l1"
)

// The other instance knows nothing of spellings (I44).
func TestEntryIsInvalidatedAsItWasSpelled(t *testing.T) {
	spelled := caller.WithSpelling(ctx, "normal", "spelled")
	stores := map[string]func(*instance) error{
		"load": func(i *instance) error { _, err := i.Get(spelled, "normal"); return err },
		"put":  func(i *instance) error { return i.Put(spelled, "normal", []byte("old"), cache.PutOptions{}) },
		"update": func(i *instance) error {
			return i.keyspace().Update(spelled, "normal", func(cache.Current) (cache.Change, error) {
				return cache.Change{Action: cache.Replace, Value: []byte("old")}, nil
			})
		},
	}
	for name, store := range stores {
		for _, prefix := range []string{"", "spell"} {
			t.Run(name+" "+prefix, func(t *testing.T) {
				bubble(t, func(w *world) {
					a, other := w.instance(withPrefixes), w.instance(withPrefixes)
					w.source.set("normal", "old")
					succeed(t, store(a))
					w.source.set("normal", "new")
					other.expectFrom(t, "normal", "old", cache.FromL1)
					a.get(t, "normal")
					if prefix == "" {
						succeed(t, other.Invalidate(ctx, "spelled"))
					} else {
						other.invalidatePrefix(t, prefix)
					}
					synctest.Wait()
					a.expectFrom(t, "normal", "new", cache.FromLoader)
				})
			})
		}
	}
}

func TestKeyInAnotherSpellingGetsNoRemoteLease(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(withPrefixes)
		leases := cache.NewRemote(a.Cache, a.stage.VersionedL1.(*l1.Namespace), nil)
		grant, err := leases.GetOrLease(caller.WithSpelling(ctx, "normal", "spelled"), "normal", cache.LeaseOptions{})
		if err != nil || grant.Ticket != "" || grant.Bypass != cache.FillRefused || w.raw("normal") != "" {
			t.Errorf("got %+v, %v, and Redis has %q", grant, err, w.raw("normal"))
		}
	})
}
