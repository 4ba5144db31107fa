package lua

import _ "embed"

// Prefixes is the script that changes a namespace's record of pending prefix invalidations.
//
//go:embed prefixes.lua
var Prefixes string
