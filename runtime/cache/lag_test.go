package cache_test

import (
	"errors"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cache"
)

const maxLag = 5 * time.Second

func limitedBy(limits ...cache.LagLimit) func(*cache.Options) {
	return func(o *cache.Options) { o.LagLimits = limits }
}

// The source changes without an invalidation, so both tiers hold an old value.
func TestMaxLagBypassesBothTiers(t *testing.T) {
	bubble(t, func(w *world) {
		mark := new(cache.Watermark)
		a := w.instance(limitedBy(cache.LagLimit{Source: "log", Watermark: mark, Max: maxLag}))
		w.trust()
		w.source.set("k", "v1")
		a.expect(t, "k", "v1", cache.MaxLagExceeded) // the lag is unknown
		a.ClearLocal()
		mark.Advance(time.Now())
		a.expectFrom(t, "k", "v1", cache.FromLoader)
		w.source.set("k", "v2")
		mark.Advance(time.Now().Add(-time.Hour)) // ignored
		time.Sleep(maxLag)
		a.expectFrom(t, "k", "v1", cache.FromL2)

		time.Sleep(time.Millisecond)
		if found, ok := a.AtHand(ctx, "k"); ok {
			t.Errorf("AtHand: %+v", found)
		}
		a.expect(t, "k", "v2", cache.MaxLagExceeded)
		w.source.set("k", "v3")
		if item := a.GetAll(ctx, []string{"k"})[0]; item.Lookup.Value != "v3" || item.Lookup.TTL != 0 {
			t.Errorf("GetAll: %+v", item)
		}
		if found, err := a.Peek(ctx, "k"); found.Kind != cache.Unpopulated || err != nil {
			t.Errorf("Peek: %+v, %v", found, err)
		}
		if grant, err := cache.NewRemote(a.Cache, nil, nil).GetOrLease(ctx, "k", cache.LeaseOptions{}); grant.Bypass != cache.MaxLagExceeded || err != nil {
			t.Errorf("GetOrLease: %+v, %v", grant, err)
		}
		if e, err := a.Explain(ctx, "k"); e.Where != "loader" || err != nil {
			t.Errorf("Explain: %+v, %v", e.Next, err)
		}

		w.source.set("k", "v4")
		if err := a.Invalidate(ctx, "k"); err != nil {
			t.Fatal(err)
		}
		mark.Advance(time.Now())
		a.expectFrom(t, "k", "v4", cache.FromLoader)
		a.expectFrom(t, "k", "v4", cache.FromL2)
	})
}

func TestMaxLagFailsReads(t *testing.T) {
	bubble(t, func(w *world) {
		lenient, strict := new(cache.Watermark), new(cache.Watermark)
		lenient.Advance(time.Now())
		strict.Advance(time.Now())
		a := w.instance(glancing, limitedBy(cache.LagLimit{Source: "first", Watermark: lenient, Max: time.Second},
			cache.LagLimit{Source: "second", Watermark: strict, Max: maxLag, Fail: true}))
		w.source.set("k", "v1")
		a.get(t, "k")
		time.Sleep(maxLag + time.Millisecond)
		_, err := a.Get(ctx, "k")
		_, peekErr := a.Peek(ctx, "k")
		for _, err := range []error{err, peekErr, a.GetAll(ctx, []string{"k"})[0].Err} {
			if lag, ok := errors.AsType[*cache.LagError](err); !ok || *lag != (cache.LagError{Source: "second", Max: maxLag}) {
				t.Errorf("error %v, want that of the second limit", err)
			}
		}
		if lag, known := strict.Lag(); !known || lag != maxLag+time.Millisecond {
			t.Errorf("lag %s, %v", lag, known)
		}
		strict.Advance(time.Now())
		a.expect(t, "k", "v1", cache.MaxLagExceeded)
	})
}
