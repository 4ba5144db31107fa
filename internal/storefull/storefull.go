// Package storefull has the error reply of a full embedded store, so that callers can recognize it
// without linking the store.
package storefull

import (
	"errors"
	"strings"
)

// Reply is the start of that reply.
const Reply = "OOM the embedded store is full"

// Explanation returns the text for users in err, if a full embedded store has refused the write.
func Explanation(err error) (text string, ok bool) {
	for ; err != nil; err = errors.Unwrap(err) {
		if strings.HasPrefix(err.Error(), Reply) {
			return strings.TrimPrefix(err.Error(), "OOM "), true
		}
	}
	return "", false
}
