package lua

import (
	_ "embed"
	"strings"
)

//go:embed batch/loop.lua
var loop string

// Batch returns a script that runs several calls of a script with one key, or "" if that script has no
// line "-- For each key:". The part before that line runs once, with the arguments of the first call.
//
// KEYS has the key of each call. ARGV has the first call's arguments, and then, for each later call, those
// that differ between calls. Its last element has their positions, one byte each.
//
// The reply has the elements of all calls' replies, in order. A call that fails adds "failed" and its
// error. If all calls have the same reply, it is returned only once. So is a reply of the first part.
func Batch(script string) string {
	once, each, ok := strings.Cut(script, "-- For each key:\n")
	if !ok {
		return ""
	}
	return once + strings.Replace(loop, "-- The rest of the script.\n", each, 1)
}
