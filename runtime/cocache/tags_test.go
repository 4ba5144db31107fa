package cocache_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cocache"
)

func TestTagsOfLoadManyAndPut(t *testing.T) {
	var revision atomic.Int32
	c := must(cocache.NewCache(ctx, open(t, cocache.Options{}), "users", nil, &cocache.CacheOptions[int32]{
		Tags: true, NotFoundTTL: time.Hour,
		LoadMany: func(ctx context.Context, keys []string) (map[string]int32, error) {
			values := map[string]int32{}
			for _, key := range keys {
				cocache.AddTags(ctx, key, []string{key[:1]})
				if key != "a-new" || revision.Load() > 0 {
					values[key] = revision.Load()
				}
			}
			return values, nil
		},
	}))
	keys := []string{"a1", "a-new", "b1", "put"}
	wantError(t, c.PutTagged(ctx, "put", 9, []string{"a"}), nil)
	wantEqual(t, must(c.GetMany(ctx, keys)), map[string]int32{"a1": 0, "b1": 0, "put": 9})
	revision.Store(1)
	wantError(t, c.InvalidateTags(ctx, "a"), nil)
	wantEqual(t, must(c.GetMany(ctx, keys)), map[string]int32{"a1": 1, "a-new": 1, "b1": 0, "put": 1})
}

func TestTagErrors(t *testing.T) {
	client := open(t, cocache.Options{})
	long := strings.Repeat("t", 257)
	var loads atomic.Int32
	c := must(cocache.NewCache(ctx, client, "users", func(ctx context.Context, key string) (int, error) {
		cocache.AddTags(ctx, "long", []string{long})
		return int(loads.Add(1)), nil
	}, &cocache.CacheOptions[int]{Tags: true}))
	wantEqual(t, must(c.Get(ctx, "long")), 1)
	wantEqual(t, must(c.Get(ctx, "long")), 2) // served, but not cached
	wantMessage(t, errOf(c.Get(ctx, "other")), `key "long", which is not being loaded`)
	wantMessage(t, c.PutTagged(ctx, "k", 1, []string{long}), "exceeds the limit of 256")
	wantMessage(t, c.InvalidateTags(ctx, "a", "", long), "(2 tags failed)")
	wantMessage(t, newCounter(client).InvalidateTags(ctx, "a"), "does not have tags enabled")
	wantError(t, client.Close(), nil)
	wantError(t, c.InvalidateTags(ctx, "a"), cocache.ErrClosed)
}

func TestValueDependsOnStore(t *testing.T) {
	client := open(t, cocache.Options{})
	prices := must(cocache.NewStore[int](ctx, client, "prices", nil))
	doubled := must(cocache.NewCache(ctx, client, "doubled", func(ctx context.Context, key string) (int, error) {
		price, err := prices.Get(ctx, key)
		return 2 * price, err
	}, &cocache.CacheOptions[int]{Tags: true, NotFoundTTL: time.Hour}))
	wantError(t, errOf(doubled.Get(ctx, "k")), cocache.ErrNotFound)
	for _, price := range []int{1, 2} {
		wantError(t, prices.Put(ctx, "k", price), nil)
		wantEqual(t, must(doubled.Get(ctx, "k")), 2*price)
	}
}

func TestOutageOptions(t *testing.T) {
	client, errDown := open(t, cocache.Options{}), errors.New("the origin is down")
	var calls atomic.Int32
	failing := func(context.Context, string) (int, error) {
		calls.Add(1)
		return 0, errDown
	}
	hanging := func(ctx context.Context, _ string) (int, error) {
		select {
		case <-ctx.Done():
		case <-t.Context().Done():
		}
		return 0, errDown
	}
	for name, test := range map[string]struct {
		load func(context.Context, string) (int, error)
		opts cocache.CacheOptions[int]
	}{
		"stale-if-error":         {failing, cocache.CacheOptions[int]{StaleIfError: time.Hour}},
		"stale-while-revalidate": {hanging, cocache.CacheOptions[int]{StaleWhileRevalidate: time.Hour}},
		"soft-timeout":           {hanging, cocache.CacheOptions[int]{StaleIfError: time.Hour, SoftTimeout: time.Millisecond}},
	} {
		test.opts.TTL = time.Millisecond
		c := must(cocache.NewCache(ctx, client, name, test.load, &test.opts))
		wantError(t, c.Put(ctx, "k", 7), nil)
		time.Sleep(5 * time.Millisecond)
		wantEqual(t, must(c.Get(ctx, "k")), 7)
	}

	calls.Store(0)
	c := must(cocache.NewCache(ctx, client, "breaker", failing, &cocache.CacheOptions[int]{
		MaxBackoff: cocache.Off, CircuitBreaker: cocache.CircuitBreaker{Failures: 3, Cooldown: time.Hour}}))
	for _, key := range []string{"a", "a", "a", "b", "c"} {
		wantError(t, errOf(c.Get(ctx, key)), errDown)
	}
	wantMessage(t, errOf(c.Get(ctx, "other")), "circuit breaker is open")
	wantEqual(t, calls.Load(), 5)
}
