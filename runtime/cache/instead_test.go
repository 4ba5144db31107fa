package cache_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
)

// successor takes a's place under a policy of its own and with another loader.
func successor(a *instance, rows *source, change func(*policy.Policy)) (*instance, error) {
	p := a.Policy()
	change(&p)
	next, err := cache.New(ctx, cache.Options{Name: "n", Policy: p, Loader: rows, Instead: a.Cache})
	return &instance{next, a.stage}, err
}

// What takes a namespace's place reads by the new policy and the new loader, and goes on
// with copies and figures.
func TestInstead(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("old", "1")
		a := w.instance()
		a.get(t, "old")
		later := &source{}
		later.set("old", "2")
		later.set("new", "2")
		b, err := successor(a, later, func(p *policy.Policy) { p.TTL = time.Minute })
		if err != nil {
			t.Fatal(err)
		}
		if found := b.get(t, "old"); found.Value != "1" || found.Source != cache.FromL2 {
			t.Errorf("a copy did not stay: %+v", found)
		}
		if found := b.get(t, "new"); found.Value != "2" || found.TTL != time.Minute {
			t.Errorf("the new loader and ttl do not hold: %+v", found)
		}
		if loads := b.Stats().Loads["value"]; loads != 2 {
			t.Errorf("%d loads counted, want the old one and the new", loads)
		}
	})
}

// Copies that were made by other rules for copies do not stay, and who reads through the
// old namespace yet makes his by the new ones.
func TestInsteadWithOtherCopies(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "1")
		w.source.set("l", "1")
		a := w.instance()
		w.trust()
		a.get(t, "k")
		b, err := successor(a, w.source, func(p *policy.Policy) { p.Local.MaxAge = time.Second })
		if err != nil {
			t.Fatal(err)
		}
		a.get(t, "l")
		if found := b.get(t, "k"); found.Source != cache.FromL1 || found.LocalTTL > time.Second {
			t.Errorf("an old copy outlives the new max-age: %+v", found)
		}
		if found := b.get(t, "l"); found.Source != cache.FromL2 || found.LocalTTL > time.Second {
			t.Errorf("a copy from the old namespace outlives the new max-age: %+v", found)
		}
		c, err := successor(b, w.source, func(p *policy.Policy) { p.Local.Disabled = true })
		if err != nil {
			t.Fatal(err)
		}
		a.get(t, "k")
		if found := c.get(t, "k"); found.Source != cache.FromL1 {
			t.Errorf("there is a copy though there should be none: %+v", found)
		}
	})
}

// A load that began before its namespace was replaced ends with the loader it had, and is
// fenced like any other: what was written since stays.
func TestInsteadDuringLoad(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "old")
		a := w.instance()
		release := w.source.hold("k")
		answer := make(chan cache.Lookup, 1)
		go func() { answer <- a.get(t, "k") }()
		synctest.Wait()
		b, err := successor(a, &source{}, func(p *policy.Policy) { p.TTL = time.Minute })
		if err != nil {
			t.Fatal(err)
		}
		if err := b.Put(ctx, "k", []byte("new"), cache.PutOptions{}); err != nil {
			t.Fatal(err)
		}
		release()
		if found := <-answer; found.Value != "old" {
			t.Errorf("the reader from before got %+v", found)
		}
		if found := b.get(t, "k"); found.Value != "new" {
			t.Errorf("the late load was kept: %+v", found)
		}
		w.source.set("k", "newer")
		if err := a.Put(ctx, "k", []byte("newest"), cache.PutOptions{}); err != nil { // a request from before
			t.Fatal(err)
		}
		if found := b.get(t, "k"); found.Value != "newest" {
			t.Errorf("a write through the old namespace is not seen at once: %+v", found)
		}
	})
}

// What the old policy left to be shown on is shown by the new one's rule, and writes from
// before the change are seen after it (I14).
func TestInsteadWithAnotherStaleTTL(t *testing.T) {
	for name, ttl := range map[string]struct{ old, next time.Duration }{
		"off":     {time.Minute, policy.Off},
		"shorter": {time.Minute, time.Second},
		"on":      {policy.Off, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.source.set("k", "v1")
				a := w.instance(func(o *cache.Options) { o.Policy.StaleTTL = ttl.old })
				b := w.instance(func(o *cache.Options) { o.Policy.StaleTTL = time.Minute })
				b.get(t, "k")
				a.stage.breakOff("put", refusedByRedis)
				a.Put(ctx, "k", []byte("v2"), cache.PutOptions{})
				b.Invalidate(ctx, "k")
				w.source.set("k", "v2")
				next, err := successor(a, w.source, func(p *policy.Policy) { p.StaleTTL = ttl.next })
				if err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)
				release := w.source.hold("k")
				loads := async(b, "k")
				synctest.Wait()
				answer := async(next, "k")
				time.Sleep(time.Second)
				release()
				<-loads
				if found := <-answer; found.Value != "v2" {
					t.Errorf("got %+v", found)
				}
			})
		})
	}
}

// Loads from before a change of their limits count against the new ones, and who waits for
// a place goes on waiting, or is let in.
func TestInsteadWithOtherLimits(t *testing.T) {
	bubble(t, func(w *world) {
		limits := policy.Loads{MaxConcurrent: 1, MaxQueued: 1, QueueWait: time.Minute}
		a := w.instance(func(o *cache.Options) { o.Policy.Loads = limits })
		for _, key := range []string{"a", "b"} {
			release := w.source.hold(key)
			defer release()
			async(a, key)
			synctest.Wait()
		}
		b, err := successor(a, w.source, func(p *policy.Policy) { p.Loads.QueueWait = time.Hour })
		if err != nil {
			t.Fatal(err)
		}
		if _, err := b.Get(ctx, "c"); !errors.As(err, new(*cache.OverloadedError)) {
			t.Errorf("a second load at once: %v", err)
		}
		if s := b.Stats(); s.LoadsInFlight != 1 || s.LoadsQueued != 1 {
			t.Errorf("%d loads, %d queued", s.LoadsInFlight, s.LoadsQueued)
		}
		if b, err = successor(b, w.source, func(p *policy.Policy) { p.Loads.MaxConcurrent = 2 }); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if s := b.Stats(); s.LoadsInFlight != 2 || s.LoadsQueued != 0 {
			t.Errorf("then %d loads, %d queued", s.LoadsInFlight, s.LoadsQueued)
		}
	})
}

// A namespace that gets a loader loads at once: that nobody was there to do so, as copies
// and flights from before say, is no answer any more.
func TestInsteadWithALoader(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("read", "v")
		w.source.set("being read", "v")
		a := w.instance(func(o *cache.Options) { o.Loader = nil })
		a.get(t, "read")
		asked := make(chan struct{})
		a.stage.stageBefore("read", func() { <-asked })
		before := async(a, "being read")
		synctest.Wait()
		b, err := successor(a, w.source, func(*policy.Policy) {})
		if err != nil {
			t.Fatal(err)
		}
		joins := async(b, "being read")
		synctest.Wait()
		close(asked)
		if found := <-before; found.Kind != cache.Unpopulated {
			t.Errorf("the reader from before got %+v", found)
		}
		if found := <-joins; found.Value != "v" {
			t.Errorf("who joined it got %+v", found)
		}
		if found := b.get(t, "read"); found.Value != "v" {
			t.Errorf("got %+v", found)
		}
	})
}

// A namespace that loses its loader refreshes nothing any more.
func TestInsteadWithoutALoader(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "v")
		a := w.instance(refreshing)
		a.get(t, "k")
		b, err := cache.New(ctx, cache.Options{Name: "n", Policy: a.Policy(), Instead: a.Cache})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(7 * time.Second)
		if found, err := b.Get(ctx, "k"); err != nil || found.Value != "v" {
			t.Errorf("got %+v, %v", found, err)
		}
		synctest.Wait()
		if s := b.Stats(); s.Refreshes["failed"] != 0 || s.Loads["error"] != 0 {
			t.Errorf("refreshes %v, loads %v", s.Refreshes, s.Loads)
		}
	})
}

// Another codec cannot take the copies over.
func TestInsteadOfAnotherCodec(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance()
		_, err := successor(a, w.source, func(p *policy.Policy) { p.Codec = policy.Raw })
		if err == nil || !strings.Contains(err.Error(), "cannot replace") {
			t.Errorf("got %v", err)
		}
	})
}
