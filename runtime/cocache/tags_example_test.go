package cocache_test

import (
	"context"
	"fmt"
	"log"

	"github.com/cocache/cocache/runtime/cocache"
)

func ExampleCache_InvalidateTags() {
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

	plan := "free" // stands for a database row of organization 7
	opts := &cocache.CacheOptions[string]{Tags: true}
	plans, err := cocache.NewCache(ctx, client, "plans", func(ctx context.Context, user string) (string, error) {
		cocache.AddTags(ctx, user, []string{"org:7"})
		return plan, nil
	}, opts)
	if err != nil {
		log.Fatal(err)
	}
	// A banner depends on the plan that its loader read with ctx.
	banners, err := cocache.NewCache(ctx, client, "banners", func(ctx context.Context, user string) (string, error) {
		plan, err := plans.Get(ctx, user)
		return user + " is on the " + plan + " plan", err
	}, opts)
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println(banners.Get(ctx, "Ada"))
	plan = "team"
	if err := plans.InvalidateTags(ctx, "org:7"); err != nil {
		log.Fatal(err)
	}
	fmt.Println(banners.Get(ctx, "Ada"))
	// Output:
	// Ada is on the free plan <nil>
	// Ada is on the team plan <nil>
}
