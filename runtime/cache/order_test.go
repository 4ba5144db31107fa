package cache_test

import (
	"errors"
	"testing"

	"github.com/cocache/cocache/runtime/cache"
)

// A reader that has seen the new "b" must not get the old "a" from a copy that it made during the write.
func TestOrderedPutsAreSeenInOrder(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("a", "old")
		i := w.instance()
		i.get(t, "a")
		i.stage.stageBefore("put", func() { i.get(t, "a") })
		i.stage.stageAfter("put", func() {
			if b, a := i.get(t, "b"), i.get(t, "a"); b.Value != "new" || a.Value != "new" {
				t.Errorf("b is %q, and then a is %q", b.Value, a.Value)
			}
		})
		puts := []cache.Put{{Key: "a", Value: []byte("new")}, {Key: "b", Value: []byte("new")}}
		cache.NewKeyspace(i.Cache, i.stage.Namespace).InOrder(puts, func() {
			if err := errors.Join(i.PutAll(ctx, puts)...); err != nil {
				t.Error(err)
			}
		})
		i.get(t, "a")
		if found := i.get(t, "a"); found.Source != cache.FromL2 {
			t.Errorf("after the write, a comes from %v", found.Source)
		}
	})
}
