package lua

import _ "embed"

// The scripts behind read-modify-write operations and key listings.
var (
	//go:embed swap.lua
	Swap string
	//go:embed classify.lua
	Classify string
)
