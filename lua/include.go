package lua

import (
	_ "embed"
	"strings"
)

//go:embed include/store-value.lua
var storeValue string

//go:embed include/tag-value.lua
var tagValue string

//go:embed include/write-entry.lua
var writeEntry string

//go:embed include/pad.lua
var pad string

//go:embed include/publish.lua
var publish string

// withIncludes returns a script with each included file in place of the line that names it.
func withIncludes(source string) string {
	return strings.NewReplacer(
		"-- include store-value.lua\n", storeValue,
		"-- include tag-value.lua\n", tagValue,
		"-- include write-entry.lua\n", writeEntry,
		"-- include pad.lua\n", pad,
		"-- include publish.lua\n", publish,
	).Replace(source)
}
