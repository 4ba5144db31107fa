package cache_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

const cooldown = 5 * time.Second

func breakerAfter(failures int) func(*cache.Options) {
	return func(o *cache.Options) { o.Policy.Loads.CircuitBreaker.Failures = failures }
}

func numbered(prefix string, n int) []string {
	keys := make([]string, n)
	for i := range keys {
		keys[i] = fmt.Sprint(prefix, i)
	}
	return keys
}

func (s *source) failAll(keys []string, err error) {
	for _, key := range keys {
		s.fail(key, err)
	}
}

func (s *source) countAll(keys []string) (calls int) {
	for _, key := range keys {
		calls += s.count(key)
	}
	return calls
}

// poll reads the keys in turn for d, ten times a second, and reports whether the breaker was ever open.
func (i *instance) poll(d time.Duration, keys ...string) (opened bool) {
	for n, end := 0, time.Now().Add(d); time.Now().Before(end); n++ {
		_, _ = i.Get(ctx, keys[n%len(keys)])
		time.Sleep(100 * time.Millisecond)
		opened = opened || i.Stats().CircuitOpen
	}
	return opened
}

// outage fails n new keys until the breaker is open, and returns them.
func (w *world) outage(i *instance, prefix string, n int) []string {
	w.t.Helper()
	keys := numbered(prefix, n)
	w.source.failAll(keys, errOrigin)
	if !i.poll(time.Duration(n)*100*time.Millisecond, keys...) {
		w.t.Fatalf("%d failing keys did not open the breaker", n)
	}
	return keys
}

func TestBrokenKeysDoNotOpenTheBreaker(t *testing.T) {
	for name, change := range map[string]func(*cache.Options){
		"reads":         func(o *cache.Options) { o.Policy.TTL = time.Second },
		"revalidations": func(o *cache.Options) { o.Policy.TTL, o.Policy.StaleWhileRevalidate = time.Second, time.Hour },
		"refreshes":     func(o *cache.Options) { o.Policy.TTL, o.Policy.RefreshWindow = time.Minute, 59*time.Second },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				a, broken := w.instance(breakerAfter(5), change), numbered("broken", 4)
				w.trust()
				for _, key := range broken {
					w.source.set(key, "v")
					a.get(t, key)
				}
				w.source.failAll(broken, errOrigin)
				if opened, calls := a.poll(20*time.Second, broken...), w.source.countAll(broken); opened || calls < 15 {
					t.Errorf("opened %v after %d calls", opened, calls)
				}
				w.outage(a, "k", 5)
			})
		})
	}
}

func TestLargeGroupOfBrokenKeysOpensTheBreakerOnce(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(breakerAfter(5))
		broken := w.outage(a, "broken", 6)
		a.poll(3*cooldown, broken...)
		a.expectFrom(t, "healthy", "", cache.FromLoader)
		if a.poll(3*cooldown, broken...) {
			t.Error("the same keys opened the breaker again")
		}
	})
}

func TestTrialsGoToKeysNotKnownToFail(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(breakerAfter(3))
		known, others := w.outage(a, "known", 3), numbered("other", 20)
		w.source.failAll(others, errOrigin)
		for _, key := range others {
			a.poll(900*time.Millisecond, known...)
			a.poll(100*time.Millisecond, key)
		}
		if again, trials := w.source.countAll(known)-3, w.source.countAll(others); again != 0 || trials != 4 {
			t.Errorf("%d trials of known keys and %d of others in four cooldowns", again, trials)
		}
	})
}

func TestBreakerClosesWhenOnlyFailedKeysAreRead(t *testing.T) {
	for name, c := range map[string]struct{ brokenFor, within time.Duration }{
		"alone":                     {0, cooldown + time.Second},
		"beside a broken key":       {time.Second, 2*cooldown + time.Second},
		"rarely, beside a busy one": {4 * cooldown, 5 * cooldown},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				a := w.instance(breakerAfter(2))
				keys := w.outage(a, "k", 2)
				broken, recovered := keys[0], keys[1]
				w.source.fail(recovered, nil)
				for end := time.Now().Add(c.within); time.Now().Before(end); {
					a.poll(c.brokenFor, broken)
					a.poll(100*time.Millisecond, recovered)
				}
				if a.Stats().CircuitOpen {
					t.Error("the breaker is still open")
				}
			})
		})
	}
}

func TestFailingForcedReloadsDoNotPostponeTrials(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(breakerAfter(2))
		broken := w.outage(a, "k", 2)[0]
		for range 5 {
			time.Sleep(time.Second)
			_, _ = a.Read(ctx, broken, cache.Want{Anew: true})
		}
		a.expectFrom(t, "healthy", "", cache.FromLoader)
	})
}

// failsWholeCall is a loadAll that fails for all its keys if broken accepts one of them.
func failsWholeCall(broken func(loader.Request) bool) func(*cache.Options) {
	return func(o *cache.Options) {
		o.Policy.Loads.MaxBackoff, o.Policy.Loads.BatchWindow = policy.Off, 10*time.Millisecond
		o.Loader = batchFunc(func(_ context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
			if slices.ContainsFunc(reqs, broken) {
				return nil, errOrigin
			}
			return make([]loader.Outcome, len(reqs)), nil
		})
	}
}

func TestKeyThatFailsWholeCallsDoesNotOpenTheBreaker(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(breakerAfter(3), failsWholeCall(func(r loader.Request) bool { return r.Key == "broken" }))
		for round := range 5 {
			a.GetAll(ctx, append(numbered(fmt.Sprint("batch", round, "-"), 5), "broken"))
			var readers sync.WaitGroup
			for _, key := range append(numbered(fmt.Sprint("single", round, "-"), 5), "broken") {
				readers.Go(func() { _, _ = a.Get(ctx, key) })
			}
			readers.Wait()
		}
		a.expectFrom(t, "healthy", "", cache.FromLoader)
	})
}

func TestOutageOpensTheBreakerWithOverlappingBatches(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(breakerAfter(5), failsWholeCall(func(loader.Request) bool { return true }))
		keys, random := numbered("k", 100), rand.New(rand.NewPCG(1, 2))
		for range 30 {
			random.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
			a.GetAll(ctx, keys[:20])
		}
		if !a.Stats().CircuitOpen {
			t.Error("the breaker is closed")
		}
	})
}

func TestOutageOpensTheBreakerWithAKeyInEveryBatch(t *testing.T) {
	bubble(t, func(w *world) {
		a, keys := w.instance(breakerAfter(3), bulk), numbered("k", 4)
		w.source.failAll(keys, errOrigin)
		for _, key := range keys[1:] {
			a.GetAll(ctx, []string{keys[0], key})
		}
		if !a.Stats().CircuitOpen {
			t.Error("the breaker is closed")
		}
	})
}
