// Package lazy defers work from a process's start to the first use of its result.
// Every JavaScript worker runs the initializers of the whole binary, while a read waits for it.
package lazy

import (
	"regexp"
	"sync"
)

// Regexp returns a function that compiles pattern once. The function panics if pattern is invalid.
func Regexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
