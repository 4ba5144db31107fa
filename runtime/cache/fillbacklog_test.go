package cache_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// This test is not parallel, because the backlog belongs to the process.
func TestLargeResultsBeyondTheBacklogAreServedButNotCached(t *testing.T) {
	large := strings.Repeat("v", 256<<10)
	source := loader.Func(func(_ context.Context, req loader.Request) (loader.Result, error) {
		if req.Key == "small" {
			return loader.Result{Value: []byte("v")}, nil
		}
		return loader.Result{Value: []byte(large)}, nil
	})
	for _, isFull := range []bool{false, true} {
		bubble(t, func(w *world) {
			if isFull {
				defer cache.FillBacklog()()
			}
			a := w.instance(func(o *cache.Options) { o.Loader = source })
			a.stage.stageBefore("fill", func() {
				a.get(w.t, "small")
				if a.get(w.t, "second").Value != large {
					t.Error("the second result was not served")
				}
			})
			a.get(w.t, "first")
			synctest.Wait() // a reader gets its answer just before its fill leaves the backlog
			a.get(w.t, "later")
			for key, want := range map[string]bool{"first": true, "small": true, "second": !isFull, "later": true} {
				if state := w.state(key); (state != "") != want {
					t.Errorf("with a full backlog: %v, Redis has %.20q for %s", isFull, state, key)
				}
			}
		})
	}
}
