package join_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/join"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
)

var (
	_ join.Reader      = (*cache.Cache)(nil)
	_ join.Invalidator = (*cache.Cache)(nil)
)

// open opens a namespace of a Redis that this test has for itself.
func open(t *testing.T, redis *embedded.Server, name string, load loader.Func) *cache.Cache {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	client := l1.Open(l1.Options{Addresses: []string{"embedded"}, Dial: redis.Dial, Logger: log})
	feed := channel.Open(client, channel.Options{Logger: log})
	node := entry.NewNodeID()
	c, err := cache.New(t.Context(), cache.Options{Name: name, L1: client.Namespace(name, node), Feed: feed, Node: node, Loader: load, Logger: log})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(context.Background()); err != nil {
			t.Error(err)
		}
		feed.Close()
		client.Close()
	})
	return c
}

// A loader that reads a join of the key that it is loading, on either side, is refused
// instead of waiting for itself; and a change of one side shows at once.
func TestOverCaches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		redis := embedded.New()
		t.Cleanup(redis.Close)
		var j *join.Join
		readsJoin := func(ctx context.Context, key string) (loader.Result, error) {
			_, err := j.Get(ctx, key)
			return loader.Result{Value: []byte("1")}, err
		}
		users := open(t, redis, "users", func(ctx context.Context, req loader.Request) (loader.Result, error) {
			if req.Key == "circular" {
				return readsJoin(ctx, req.Key)
			}
			return loader.Result{Value: []byte(`{"org":"` + req.Key + `"}`)}, nil
		})
		orgs := open(t, redis, "orgs", func(ctx context.Context, req loader.Request) (loader.Result, error) {
			if req.Key == "of itself" {
				return readsJoin(ctx, req.Key)
			}
			return loader.Result{Value: []byte(`"` + req.Key + `"`)}, nil
		})
		on, err := join.Pointer("/org")
		if err != nil {
			t.Fatal(err)
		}
		j = join.New(join.Options{Left: users, Right: orgs, On: on})
		for _, key := range []string{"circular", "of itself"} {
			if found, err := j.Get(t.Context(), key); !errors.Is(err, cache.ErrRecursion) {
				t.Errorf("%s: %+v, %v", key, found, err)
			}
		}
		get := func(want string) {
			t.Helper()
			if found, err := j.Get(t.Context(), "o"); found.Value != want || err != nil {
				t.Errorf("got %s, %v, want %s", found.Value, err, want)
			}
		}
		get(`{"left":{"org":"o"},"right":"o"}`)
		if err := orgs.Put(t.Context(), "o", []byte("2"), cache.PutOptions{}); err != nil {
			t.Error(err)
		}
		get(`{"left":{"org":"o"},"right":2}`)
	})
}
