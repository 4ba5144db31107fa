package lua

import (
	_ "embed"
	"strings"
)

//go:embed include/store-value.lua
var storeValue string

//go:embed include/tag-value.lua
var tagValue string

// withIncludes returns a script with each included file in place of the line that names it.
func withIncludes(source string) string {
	return strings.NewReplacer("-- include store-value.lua\n", storeValue, "-- include tag-value.lua\n", tagValue).Replace(source)
}
