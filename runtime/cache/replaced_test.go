package cache_test

import (
	"context"
	"errors"
	"testing"

	"github.com/cocache/cocache/runtime/cache"
)

// A reader has seen the newer value, so stale-if-error must not return to the one before it.
func TestResultOfAReplacedLoaderRemovesTheExpiredValue(t *testing.T) {
	bubble(t, func(w *world) {
		current := w.instance(staleIfError)
		replaced := w.instance(staleIfError, func(o *cache.Options) {
			o.LoaderIsCurrent = func(context.Context, bool) bool { return false }
		})
		w.expire(current, "k")
		if found := replaced.get(t, "k"); found.Value != "new" || found.StoredL1 {
			t.Errorf("got %+v, want the new value without a fill", found)
		}
		w.source.fail("k", errOrigin)
		if found, err := current.Get(ctx, "k"); !errors.Is(err, errOrigin) {
			t.Errorf("got %+v, %v; want the origin's error", found, err)
		}
	})
}
