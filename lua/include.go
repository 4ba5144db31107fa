package lua

import (
	_ "embed"
	"strings"
)

//go:embed include/store-value.lua
var storeValue string

// withIncludes returns a script with each included file in place of the line that names it.
func withIncludes(source string) string {
	return strings.Replace(source, "-- include store-value.lua\n", storeValue, 1)
}
