package lua

import _ "embed"

// The script behind read-modify-write operations.
var (
	//go:embed swap.lua
	swapSource string
	Swap       = withIncludes(swapSource)
)
