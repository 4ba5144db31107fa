package cache_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// slowSource takes a fixed time per call, and counts the calls.
type slowSource struct {
	delay time.Duration

	mu                   sync.Mutex
	calls, running, peak int
}

func (s *slowSource) Load(context.Context, loader.Request) (loader.Result, error) {
	s.mu.Lock()
	s.calls++
	s.running++
	s.peak = max(s.peak, s.running)
	s.mu.Unlock()
	time.Sleep(s.delay)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running--
	return loader.Result{Value: []byte("loaded")}, nil
}

func (s *slowSource) want(t *testing.T, calls, peak int) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.calls != calls || s.peak != peak {
		t.Errorf("%d calls, %d at a time; want %d and %d", s.calls, s.peak, calls, peak)
	}
}

// limited makes s the loader, with the given loads.max-concurrent.
func (s *slowSource) limited(concurrent int) func(*cache.Options) {
	return func(o *cache.Options) { o.Loader, o.Policy.Loads.MaxConcurrent = s, concurrent }
}

func withLoadAll(o *cache.Options) {
	single := o.Loader
	o.Loader = batchFunc(func(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
		res, err := single.Load(ctx, reqs[0])
		outcomes := make([]loader.Outcome, len(reqs))
		for i := range outcomes {
			outcomes[i].Result = res
		}
		return outcomes, err
	})
}

// getAllStored reads a batch and checks that each key is then in L1.
func (i *instance) getAllStored(t *testing.T, keys []string) {
	t.Helper()
	for n, item := range i.GetAll(ctx, keys) {
		if f := item.Lookup; item.Err != nil || f.Value != "loaded" || f.Source == cache.FromLoader && !f.StoredL1 {
			t.Errorf("%s: %+v", keys[n], item)
			return
		}
	}
}

func wantTook(t *testing.T, began time.Time, want time.Duration) {
	t.Helper()
	if took := time.Since(began); took != want {
		t.Errorf("took %v, want %v", took, want)
	}
}

// declinesBatches is a plug-in that turned out to have no loadAll after it was opened.
type declinesBatches struct{ loader.Loader }

func (declinesBatches) LoadAll(context.Context, []loader.Request) ([]loader.Outcome, error) {
	return nil, loader.ErrNotStarted
}

func TestBatchStoresAllAtFullConcurrency(t *testing.T) {
	for name, c := range map[string]struct {
		keys, concurrent int
		change           func(*cache.Options)
	}{
		"default limits":   {600, 256, func(*cache.Options) {}},
		"low concurrency":  {20, 2, func(*cache.Options) {}},
		"without a queue":  {20, 2, func(o *cache.Options) { o.Policy.Loads.MaxQueued = policy.NoQueue }},
		"with tags":        {20, 2, tagged},
		"declined loadAll": {20, 2, func(o *cache.Options) { o.Loader = declinesBatches{o.Loader} }},
		"exactly one wave": {4, 4, func(*cache.Options) {}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bubble(t, func(w *world) {
				source := &slowSource{delay: 6 * time.Second}
				a, began := w.instance(source.limited(c.concurrent), c.change), time.Now()
				a.getAllStored(t, numbered("k", c.keys))
				wantTook(t, began, time.Duration((c.keys+c.concurrent-1)/c.concurrent)*source.delay)
				source.want(t, c.keys, c.concurrent)
			})
		})
	}
}

func TestBatchStoresAllThroughALoaderThatQueues(t *testing.T) {
	bubble(t, func(w *world) {
		source, instance := &slowSource{delay: 7 * time.Second}, make(chan struct{}, 1)
		a := w.instance(breakerAfter(1), func(o *cache.Options) {
			o.Loader = loader.Func(func(ctx context.Context, req loader.Request) (loader.Result, error) {
				select {
				case instance <- struct{}{}:
					defer func() { <-instance }()
					return source.Load(ctx, req)
				case <-time.After(req.MaxWait):
					return loader.Result{}, loader.ErrNotStarted
				}
			})
		})
		a.getAllStored(t, numbered("k", 6))
		source.want(t, 6, 1)
	})
}

func TestConcurrentBatchesStoreAll(t *testing.T) {
	for name, c := range map[string]struct {
		prefixes string
		change   func(*cache.Options)
		calls    int
	}{
		"different keys": {"abcd", func(*cache.Options) {}, 20},
		"the same keys":  {"aaaa", func(*cache.Options) {}, 5},
		"loadAll":        {"abcdefgh", withLoadAll, 8},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bubble(t, func(w *world) {
				source := &slowSource{delay: 6 * time.Second}
				a := w.instance(source.limited(2), c.change)
				var batches sync.WaitGroup
				for _, prefix := range c.prefixes {
					batches.Go(func() { a.getAllStored(t, numbered(string(prefix), 5)) })
				}
				batches.Wait()
				source.want(t, c.calls, 2)
			})
		})
	}
}

func TestBatchReplacesEveryKindOfEntry(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(*policy.Policy)
		answered time.Duration
	}{
		"stale-if-error":         {func(p *policy.Policy) { p.StaleIfError = time.Hour }, 36 * time.Second},
		"stale-while-revalidate": {func(p *policy.Policy) { p.StaleWhileRevalidate = time.Hour }, 0},
		"soft-timeout":           {func(p *policy.Policy) { p.StaleIfError, p.Loads.SoftTimeout = time.Hour, time.Second }, time.Second},
		"unreadable":             {nil, 36 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bubble(t, func(w *world) {
				source, keys := &slowSource{delay: 6 * time.Second}, numbered("k", 12)
				grace := func(o *cache.Options) {
					if c.change != nil {
						c.change(&o.Policy)
					}
				}
				old := w.instance(grace, func(o *cache.Options) { o.Policy.TTL = time.Second })
				for _, key := range keys {
					w.source.set(key, "old")
					if old.get(t, key); c.change == nil {
						w.command("SET", "cocache:{}n:"+key, "unreadable")
					}
				}
				time.Sleep(2 * time.Second)
				a, began := w.instance(source.limited(2), grace), time.Now()
				a.GetAll(ctx, keys)
				wantTook(t, began, c.answered)
				time.Sleep(37*time.Second - c.answered)
				source.want(t, len(keys), 2)
				for _, key := range keys {
					if raw := w.raw(key); raw != "Vloaded" {
						t.Errorf("L1 holds %q under %s", raw, key)
					}
				}
			})
		})
	}
}

func TestBatchDoesNotStarveOtherReads(t *testing.T) {
	bubble(t, func(w *world) {
		source := &slowSource{delay: 2 * time.Second} // longer than loads.queue-wait
		a, b := w.instance(source.limited(2)), w.instance()
		var batch sync.WaitGroup
		batch.Go(func() { a.GetAll(ctx, numbered("k", 30)) })
		synctest.Wait()
		for _, read := range []func(){
			func() { a.expectFrom(t, "other", "loaded", cache.FromLoader) },
			func() { a.expectFrom(t, "k29", "loaded", cache.FromLoader) },
			func() { a.getAllStored(t, []string{"small"}) },
		} {
			time.Sleep(time.Millisecond)
			began := time.Now()
			if read(); time.Since(began) > 2*source.delay {
				t.Errorf("a read took %v, more than one running load and its own", time.Since(began))
			}
		}
		began := time.Now()
		b.expectFrom(t, "k28", "", cache.FromLoader)
		wantTook(t, began, 0)
		batch.Wait()
		source.want(t, 31, 2) // the batch found k28 and k29 in L1
	})
}

func TestBatchIsRefusedWhileSingleReadsHoldAllSlots(t *testing.T) {
	bubble(t, func(w *world) {
		source := &slowSource{delay: 5 * time.Second}
		a := w.instance(source.limited(1))
		single := async(a, "single")
		synctest.Wait()
		began := time.Now()
		for n, item := range a.GetAll(ctx, numbered("k", 5)) {
			if raw := w.raw(fmt.Sprint("k", n)); !errors.As(item.Err, new(*cache.OverloadedError)) || raw != "" {
				t.Errorf("got %+v, and L1 holds %q", item, raw)
			}
		}
		wantTook(t, began, time.Second)
		<-single
	})
}

func TestCanceledBatchStopsLoading(t *testing.T) {
	bubble(t, func(w *world) {
		source := &slowSource{delay: 2 * time.Second}
		a := w.instance(source.limited(2))
		impatient, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		for n, item := range a.GetAll(impatient, numbered("k", 10)) {
			if errors.Is(item.Err, context.DeadlineExceeded) != (n >= 2) {
				t.Errorf("k%d: %+v", n, item)
			}
		}
		time.Sleep(5 * time.Second)
		if source.want(t, 4, 2); w.raw("k3") != "Vloaded" || w.raw("k4") != "" {
			t.Errorf("L1 holds %q and %q", w.raw("k3"), w.raw("k4"))
		}
	})
}

// A key that waited for a slot reads L1 again, so it needs a new stamp and must respect a
// pending invalidation (I13).
func TestInvalidationFailsWhileABatchWaits(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(func(o *cache.Options) { o.Policy.Loads.MaxConcurrent = 1 })
		w.source.set("k", "old")
		release := w.source.hold("busy")
		async(a, "busy")
		synctest.Wait()
		answer := make(chan []cache.Item)
		go func() { answer <- a.GetAll(ctx, []string{"k"}) }()
		synctest.Wait()
		w.instance().expectFrom(t, "k", "old", cache.FromLoader)
		w.source.set("k", "new")
		a.stage.breakOff("invalidate", errOrigin)
		_ = a.Invalidate(ctx, "k")
		release()
		if item := (<-answer)[0]; item.Lookup.Value != "new" {
			t.Errorf("got %+v", item)
		}
		a.stage.breakOff("invalidate", nil)
	})
}

func TestLoaderOfABatchReadsItsOwnNamespace(t *testing.T) {
	bubble(t, func(w *world) {
		var a *instance
		a = w.instance(func(o *cache.Options) {
			o.Policy.Loads.MaxConcurrent = 2
			o.Loader = loader.Func(func(ctx context.Context, req loader.Request) (res loader.Result, err error) {
				if time.Sleep(time.Second); !strings.HasPrefix(req.Key, "parent of ") {
					_, err = a.Get(ctx, "parent of "+req.Key)
				}
				return loader.Result{Value: []byte("loaded")}, err
			})
		})
		a.getAllStored(t, numbered("k", 6))
	})
}

func TestBatchStopsCallingWhenTheBreakerOpens(t *testing.T) {
	bubble(t, func(w *world) {
		a, keys := w.instance(breakerAfter(3), func(o *cache.Options) { o.Policy.Loads.MaxConcurrent = 1 }), numbered("k", 10)
		w.source.failAll(keys, errOrigin)
		if a.GetAll(ctx, keys); w.source.countAll(keys) != 3 {
			t.Errorf("%d calls, want 3", w.source.countAll(keys))
		}
	})
}

func TestLoadThatCannotFinishWithinItsLeaseIsOverloaded(t *testing.T) {
	bubble(t, func(w *world) {
		var leaseEnd time.Time
		source := &slowSource{delay: 500 * time.Millisecond}
		a := w.instance(breakerAfter(1), func(o *cache.Options) {
			o.Policy.Loads.MaxConcurrent = 1
			o.Loader = loader.Func(func(ctx context.Context, req loader.Request) (loader.Result, error) {
				if req.Key == "declined" {
					leaseEnd = req.LeaseEnd
					return loader.Result{}, loader.ErrNotStarted
				}
				return source.Load(ctx, req)
			})
		})
		var ahead sync.WaitGroup
		defer ahead.Wait()
		ahead.Go(func() { _, _ = a.Get(ctx, "ahead") })
		synctest.Wait()
		began := time.Now()
		_, err := a.Get(ctx, "declined")
		if overloaded, ok := errors.AsType[*cache.OverloadedError](err); !ok || overloaded.Limit != "lease-ttl" {
			w.t.Errorf("got %v", err)
		}
		if got := leaseEnd.Sub(began).Round(100 * time.Millisecond); got != a.Policy().LeaseTTL {
			w.t.Errorf("the lease was said to end after %v", got)
		}
		w.wantRaw("declined", "")
		a.get(w.t, "later") // the breaker is closed
	})
}
