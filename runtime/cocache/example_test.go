package cocache_test

import (
	"context"
	"fmt"
	"log"

	"github.com/cocache/cocache/runtime/cocache"
)

func Example() {
	ctx := context.Background()
	client, err := cocache.Open(ctx, cocache.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer func() {
		if err := client.Close(); err != nil {
			log.Print(err)
		}
	}()

	type User struct{ Name string }
	database := map[string]User{"42": {"old name"}}
	users, err := cocache.NewCache(ctx, client, "users", func(_ context.Context, id string) (User, error) {
		if user, ok := database[id]; ok {
			return user, nil
		}
		return User{}, cocache.ErrNotFound
	}, nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(users.Get(ctx, "42"))

	database["42"] = User{"new name"}
	fmt.Println(users.Get(ctx, "42")) // still cached
	if err := users.Invalidate(ctx, "42"); err != nil {
		log.Fatal(err)
	}
	fmt.Println(users.Get(ctx, "42"))
	fmt.Println(users.Get(ctx, "43"))
	// Output:
	// {old name} <nil>
	// {old name} <nil>
	// {new name} <nil>
	// {} key not found
}

func ExampleCache_GetMany() {
	ctx := context.Background()
	client, err := cocache.Open(ctx, cocache.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer func() {
		if err := client.Close(); err != nil {
			log.Print(err)
		}
	}()

	prices, err := cocache.NewCache(ctx, client, "prices", nil, &cocache.CacheOptions[int]{
		LoadMany: func(_ context.Context, products []string) (map[string]int, error) {
			fmt.Println("loading", len(products), "products")
			return map[string]int{"tea": 3, "coffee": 4}, nil
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(prices.GetMany(ctx, []string{"tea", "coffee", "juice"}))
	// Output:
	// loading 3 products
	// map[coffee:4 tea:3] <nil>
}

func ExampleStore_Update() {
	ctx := context.Background()
	client, err := cocache.Open(ctx, cocache.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer func() {
		if err := client.Close(); err != nil {
			log.Print(err)
		}
	}()

	visits, err := cocache.NewStore[int](ctx, client, "visits", nil)
	if err != nil {
		log.Fatal(err)
	}
	increment := func(n int, _ bool) (int, error) { return n + 1, nil }
	fmt.Println(visits.Update(ctx, "home", increment))
	fmt.Println(visits.Update(ctx, "home", increment))
	// Output:
	// 1 <nil>
	// 2 <nil>
}

func ExampleSets() {
	ctx := context.Background()
	client, err := cocache.Open(ctx, cocache.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer func() {
		if err := client.Close(); err != nil {
			log.Print(err)
		}
	}()

	roles, err := cocache.NewSets(ctx, client, "roles", nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(roles.Add(ctx, "42", "editor", "admin"))
	fmt.Println(roles.Contains(ctx, "42", "admin"))
	fmt.Println(roles.Members(ctx, "42"))
	// Output:
	// 2 <nil>
	// true <nil>
	// [admin editor] <nil>
}
