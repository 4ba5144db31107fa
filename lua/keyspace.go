package lua

import _ "embed"

// The scripts behind read-modify-write operations and key listings.
var (
	//go:embed swap.lua
	swapSource string
	Swap       = withIncludes(swapSource)
	//go:embed classify.lua
	Classify string
)
