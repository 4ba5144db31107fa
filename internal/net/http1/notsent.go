package http1

import "errors"

// notSent has the text of the error that it marks.
type notSent struct{ error }

func (e notSent) Unwrap() error { return e.error }

// NotSent marks the error of a request that got no connection, whichever client was to send it.
func NotSent(err error) error { return notSent{err} }

// WasNotSent reports whether NotSent has marked err.
func WasNotSent(err error) bool { return errors.As(err, new(notSent)) }

// KeepNotSent returns the error that replaces original, with its mark if it has one.
func KeepNotSent(original, replacement error) error {
	if WasNotSent(original) {
		return NotSent(replacement)
	}
	return replacement
}
