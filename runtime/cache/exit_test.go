package cache_test

import (
	"context"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// exiting is a loader that ends its goroutine, as t.Fatal in it would, after so long.
type exiting time.Duration

func (e exiting) Load(context.Context, loader.Request) (loader.Result, error) {
	time.Sleep(time.Duration(e))
	runtime.Goexit()
	return loader.Result{}, nil
}

type exitingBatch struct{ exiting }

func (e exitingBatch) LoadAll(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
	_, err := e.Load(ctx, reqs[0])
	return nil, err
}

func TestALoaderThatExitsFailsItsBatch(t *testing.T) {
	keys, overdue := strings.Split("abcdefghijkl", ""), exiting(time.Minute) // more than are loaded side by side
	for _, source := range []loader.Loader{exiting(0), overdue, exitingBatch{}, exitingBatch{overdue}} {
		bubble(t, func(w *world) {
			a := w.instance(func(o *cache.Options) { o.Loader = source })
			for _, item := range a.GetAll(ctx, keys) {
				if !isLoaderError(item.Err) {
					t.Errorf("%#v: %+v", source, item)
				}
			}
			if n := a.Stats().Leases["released"]; int(n) != len(keys) {
				t.Errorf("%#v: %d releases of %d leases", source, n, len(keys))
			}
		})
	}
}

func TestALoaderThatExitsFailsItsRefresh(t *testing.T) {
	bubble(t, func(w *world) {
		short := func(o *cache.Options) { o.Policy.TTL, o.Policy.RefreshWindow = 4*time.Second, 2*time.Second }
		a := w.instance(short, func(o *cache.Options) { o.Loader = exiting(0) })
		w.source.set("k", "v")
		w.instance(short).get(t, "k")
		a.get(t, "k")
		a.stage.commands()
		time.Sleep(3 * time.Second)
		a.get(t, "k")
		synctest.Wait()
		w.wantCommands(a, "read 1 postpone 1")
		if n := a.Stats().Refreshes["failed"]; n != 1 {
			t.Errorf("%d refreshes failed", n)
		}
	})
}
