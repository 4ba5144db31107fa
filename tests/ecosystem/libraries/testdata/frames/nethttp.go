//go:build wasip1

package main

// Only cases that import net/http get this file, because it makes a module much larger.
import _ "github.com/cocache/cocache/sdk/wasm/nethttp"
