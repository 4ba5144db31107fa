// Command consumer imports cocache from another module.
package main

import (
	"fmt"

	"github.com/cocache/cocache/runtime/cache"
)

func main() { fmt.Printf("%T", cache.Options{}) }
