package lua

import (
	_ "embed"
	"strings"
)

var (
	//go:embed include/write-staged.lua
	writeStaged string
)

// Staged returns the form of a script that takes its entry from a second key, or "" if the script does not
// include write-entry.lua. The argument with the entry then ends after the header and the digest.
//
// If that key is missing or cannot be renamed, the script fails before it changes or publishes anything.
// It leaves the key in place unless it stores the entry.
func Staged(script string) string {
	if !strings.Contains(script, writeEntry) {
		return ""
	}
	return strings.Replace(script, writeEntry, writeStaged, 1)
}
