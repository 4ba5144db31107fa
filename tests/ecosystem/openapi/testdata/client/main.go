// This program uses the clients that the test generates. Its arguments are the URLs of the two listeners.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"example.com/client/admin"
	"example.com/client/api"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	const namespace, key = "users", "team/1"
	ctx := context.Background()
	cache := must(api.NewClientWithResponses(os.Args[1]))

	written := must(cache.PutWithBodyWithResponse(ctx, namespace, key, nil, "application/json", strings.NewReader(`{"name":"Ada"}`)))
	fmt.Printf("write: %d %q\n", written.StatusCode(), written.Body)
	read := must(cache.GetWithResponse(ctx, namespace, key, nil))
	fmt.Printf("read: %d %q\n", read.StatusCode(), read.Body)
	invalidated := must(cache.DeleteWithResponse(ctx, namespace, key, nil))
	fmt.Printf("invalidate: %d %q\n", invalidated.StatusCode(), invalidated.Body)
	fmt.Println("read again:", must(cache.GetWithResponse(ctx, namespace, key, nil)).StatusCode())

	operator := must(admin.NewClientWithResponses(os.Args[2]))
	fmt.Println("liveness:", must(operator.GetLivezWithResponse(ctx)).StatusCode())
}
