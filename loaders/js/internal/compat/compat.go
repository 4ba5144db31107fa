// Package compat reads the setting with which a script asks for the environment of release 0.5.0.
//
// One text can need opposite behavior in that release and in later ones, so only its owner can choose.
package compat

import (
	"cmp"
	"fmt"
)

// Setting is a name among a loader's settings, and Release05 is its only value.
const (
	Setting   = "COCACHE_COMPAT"
	Release05 = "0.5"
)

// defaultValue is empty, except in the binary that runs the tests of release 0.5.0, whose files cannot be edited.
// The linker sets it there.
var defaultValue string

// IsSet reports whether settings ask for the environment of release 0.5.0.
func IsSet(settings map[string]string) bool {
	return cmp.Or(settings[Setting], defaultValue) == Release05
}

// Check returns an error if the setting has another value.
func Check(settings map[string]string) error {
	if value, exists := settings[Setting]; exists && value != Release05 {
		return fmt.Errorf("the setting %s is %.40q; set it to %q for the environment of release 0.5.0, or remove it for the current one",
			Setting, value, Release05)
	}
	return nil
}
