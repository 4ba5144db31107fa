// Command engine runs a module in the Wasm engine alone, which is quicker to build and to emulate than the service.
// Its arguments are the module, the origin and keys. It prints a JSON array of the values.
package main

import (
	"context"
	"encoding/json"
	"log"
	"log/slog"
	"net/netip"
	"os"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/wasm"
	"github.com/cocache/cocache/runtime/loader"
)

func main() {
	ctx, file, origin, keys := context.Background(), os.Args[1], os.Args[2], os.Args[3:]
	fetch := must(capability.NewFetcher(capability.FetchConfig{
		Origins: []string{origin}, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, Log: slog.Default(),
	}))
	granted := capability.Set{Settings: map[string]string{"origin": origin}, Log: slog.Default(), Fetch: fetch}
	engine := must(wasm.Open(ctx, wasm.Spec{Name: file, Module: must(os.ReadFile(file)), Timeout: time.Hour, Capabilities: granted}))
	var values [][]byte
	for _, key := range keys {
		values = append(values, must(engine.Load(ctx, loader.Request{Key: key})).Value)
	}
	must(os.Stdout.Write(must(json.Marshal(values))))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
