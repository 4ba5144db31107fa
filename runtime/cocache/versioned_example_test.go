package cocache_test

import (
	"context"
	"fmt"
	"log"

	"github.com/cocache/cocache/runtime/cocache"
)

func ExampleVersionedCache_InvalidateOlder() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	ctx := context.Background()
	client, err := cocache.Open(ctx, cocache.Options{})
	check(err)
	defer func() { check(client.Close()) }()

	replica := cocache.Versioned[int]{Value: 199, Version: 3} // a row on a database replica
	prices, err := cocache.NewVersionedCache(ctx, client, "prices", func(context.Context, string) (cocache.Versioned[int], error) {
		return replica, nil
	}, nil)
	check(err)

	// The primary has committed version 4, but the replica lags. Its row is returned, but not cached.
	check(prices.InvalidateOlder(ctx, "tea", 4))
	fmt.Println(prices.Get(ctx, "tea"))
	replica = cocache.Versioned[int]{Value: 250, Version: 4}
	fmt.Println(prices.Get(ctx, "tea"))
	// Output:
	// {199 3} <nil>
	// {250 4} <nil>
}
