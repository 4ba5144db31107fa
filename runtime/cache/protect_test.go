package cache_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// readFor reads a failing key 70 times a second and returns the last error.
func readFor(t *testing.T, i *instance, d time.Duration) (err error) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second / 70) {
		if _, err = i.Get(ctx, "k"); err == nil {
			t.Fatal("a read of the failing key succeeded")
		}
	}
	return err
}

func TestFailingKeyBacksOff(t *testing.T) {
	bubble(t, func(w *world) {
		a, b := w.instance(), w.instance()
		w.source.fail("k", errOrigin)
		// Four calls at once, then after 0.1, 0.2, 0.4, 0.8, 1.6 and 2 seconds.
		if err := readFor(t, a, 6*time.Second); !errors.Is(err, errOrigin) || w.source.count("k") != 10 {
			t.Errorf("%d calls, want 10; last error: %v", w.source.count("k"), err)
		}
		a.expectFrom(t, "other", "", cache.FromLoader)

		w.source.fail("k", nil)
		w.source.set("k", "v")
		succeed(t, b.Invalidate(ctx, "k"))
		synctest.Wait()
		a.expectFrom(t, "k", "v", cache.FromLoader)
	})
}

func TestRetryDelayIsHonoured(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance()
		w.source.fail("k", &loader.Error{Kind: loader.Retry, After: 5 * time.Second})
		retry, _ := errors.AsType[*loader.Error](readFor(t, a, 3*time.Second))
		if w.source.count("k") != 1 || retry.After.Round(time.Second) != 2*time.Second {
			t.Errorf("%d calls, and the last reader may retry after %v", w.source.count("k"), retry.After)
		}
		w.source.fail("k", nil)
		time.Sleep(2 * time.Second)
		a.expectFrom(t, "k", "", cache.FromLoader)
	})
}

func TestCircuitBreaker(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(func(o *cache.Options) { o.Policy.Loads.CircuitBreaker.Failures = 2 })
		loaded := func(key string) bool {
			before := w.source.count(key)
			_, _ = a.Get(ctx, key)
			return w.source.count(key) > before
		}
		for _, key := range []string{"a", "b", "c"} {
			w.source.fail(key, errOrigin)
		}
		w.source.fail("bad", &loader.Error{Kind: loader.BadKey})
		got := []bool{loaded("a"), loaded("1"), loaded("a"), loaded("bad"), loaded("b"), loaded("2")}
		time.Sleep(5 * time.Second)
		got = append(got, loaded("c"), loaded("2"))
		if stats := a.Stats(); !stats.CircuitOpen || stats.Suppressed["circuit-open"] != 2 {
			t.Errorf("open %v, suppressed %v", stats.CircuitOpen, stats.Suppressed)
		}
		time.Sleep(5 * time.Second)
		got = append(got, loaded("2"), loaded("3"))
		if want := []bool{true, true, true, true, true, false, true, false, true, true}; !slices.Equal(got, want) {
			t.Errorf("loaded %v, want %v", got, want)
		}
	})
}

// slowLoader takes 700 ms for each load.
func slowLoader(res loader.Result, err error) func(*cache.Options) {
	return func(o *cache.Options) {
		rows := o.Loader
		o.Loader = loader.Func(func(ctx context.Context, req loader.Request) (loader.Result, error) {
			_, _ = rows.Load(ctx, req) // counts the call
			time.Sleep(700 * time.Millisecond)
			return res, err
		})
	}
}

// readTogether reads one key on five instances at once, and returns the time until the last answer.
func (w *world) readTogether(change func(*cache.Options)) time.Duration {
	fleet := []*instance{w.instance(change), w.instance(change), w.instance(change), w.instance(change), w.instance(change)}
	began, done := time.Now(), make(chan struct{})
	for _, i := range fleet {
		go func() { _, _ = i.Get(ctx, "k"); done <- struct{}{} }()
	}
	for range fleet {
		<-done
	}
	return time.Since(began)
}

func TestInstancesDoNotQueueForUnstoredLoads(t *testing.T) {
	for _, unstored := range []func(*cache.Options){slowLoader(loader.Result{NoStore: true}, nil), slowLoader(loader.Result{}, errOrigin)} {
		bubble(t, func(w *world) {
			if took := w.readTogether(unstored); took > 1600*time.Millisecond {
				t.Errorf("the last answer took %v, more than two loads and two polls", took)
			}
		})
	}
}

func TestInstancesKeepWaitingAfterAnInvalidation(t *testing.T) {
	bubble(t, func(w *world) {
		writer := w.instance()
		time.AfterFunc(300*time.Millisecond, func() { succeed(t, writer.Invalidate(ctx, "k")) })
		if w.readTogether(slowLoader(loader.Result{}, nil)); w.source.count("k") != 2 {
			t.Errorf("%d loads, want one before the invalidation and one after", w.source.count("k"))
		}
	})
}

func TestLoadOverQuotaIsServedButNotStored(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "old")
		w.instance().get(t, "k")
		w.source.set("k", "new")
		a := w.instance(func(o *cache.Options) { o.Reserve = func(int64) error { return errors.New("over quota") } })
		if found, err := a.Read(ctx, "k", cache.Want{Anew: true}); err != nil || found.Value != "new" || found.StoredL1 {
			t.Errorf("forced reload: %+v, %v", found, err)
		}
		if a.expectFrom(t, "k", "new", cache.FromLoader); w.raw("k") != "" {
			t.Errorf("L1 holds %q", w.raw("k"))
		}
	})
}
