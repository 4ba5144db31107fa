//go:build wasip1

package main

import "github.com/cocache/cocache/sdk/wasm"

func init() { wasm.Handle(load) }

func main() {}

func load(key []byte, _ *wasm.Context) wasm.Result {
	if string(key) == "overflow" {
		recurse(0)
	}
	return wasm.Value([]byte(describe(string(key))))
}

// recurse has large frames, so it fills the memory before it reaches the engine's limit of nested calls.
func recurse(depth int) int {
	var frame [1000]int
	frame[depth%len(frame)] = depth
	return frame[recurse(depth+1)%len(frame)]
}
