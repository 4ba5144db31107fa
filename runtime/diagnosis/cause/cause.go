// Package cause has the one list of reasons why a read is not a hit, and counts them.
//
// The code that decides a read's fate names its cause. If several apply, the later step wins: a key that has
// expired, and whose new value is not stored, counts as not stored.
package cause

import (
	"errors"
	"strings"
)

// Cause is one of the codes below. A space and a subject may follow. Instances of different releases exchange it.
type Cause string

// Redis had no entry for the reader.
const (
	// Missing is a read whose result was stored. Its subject is what has set the TTL. Only package keystats
	// knows what became of the entry before, and so divides these reads into the next four causes.
	Missing     Cause = "missing"
	New         Cause = "new"
	Expired     Cause = "expired"
	Invalidated Cause = "invalidated" // also during the load
	Evicted     Cause = "evicted"

	Variant        Cause = "variant"         // a request header with many values selects the response
	ImpliedVariant Cause = "implied-variant" // a header selects another copy only because the lifetime is guessed
	MissingParts   Cause = "missing-parts"   // the entry was there, but the disk lacked parts of its body
	Unfilled       Cause = "unfilled"        // nothing could be loaded
	Reloaded       Cause = "reloaded"        // the reader has asked for that
	Stale          Cause = "stale"           // a setting gave the reader an old value
)

// The result was not stored.
const (
	NoStore     Cause = "no-store"    // the loader has asked for that
	Setting     Cause = "setting"     // such as the storage quota
	Unstorable  Cause = "unstorable"  // the subject completes "because"
	FillFailed  Cause = "fill-failed" // Redis did not accept it
	Bypass      Cause = "bypass"      // for a cache.Reason
	NotCached   Cause = "not-cached"  // for a reason of the HTTP cache
	Credentials Cause = "credentials" // of the request, although the response does not say that it is personal
	Personal    Cause = "personal"    // both the request and the response do
)

// The reader got an error.
const (
	OriginError   Cause = "origin-error"   // the loader failed after that; the subject is the origin and its outcome
	ErrorResponse Cause = "error-response" // with a status
	LoaderError   Cause = "loader-error"
	Timeout       Cause = "timeout" // of a setting
	CircuitOpen   Cause = "circuit-open"
	RedisError    Cause = "redis-error"
	Limit         Cause = "limit"   // of a setting
	Refused       Cause = "refused" // by a setting, before the request became a read
	Invalid       Cause = "invalid"
	Canceled      Cause = "canceled" // the reader has left
)

// InsteadOf separates two media types in the subject of an OriginError: that of its responses, and the usual one.
const InsteadOf = " instead of "

// The forms of Missing, by what has set the TTL.
const (
	TTLOfNamespace = Missing + " ttl"
	TTLOfMaximum   = Missing + " max-ttl"
	TTLOfRoute     = Missing + " ttl.override"
	TTLOfLoader    = Missing + " loader"
	TTLOfResponse  = Missing + " response"
	TTLOfInput     = Missing + " input"
	TTLOfNotFound  = Missing + " not-found"
	TTLOfAge       = Missing + " age" // a response's age has taken most of its lifetime
)

// With adds a subject to a code.
func (c Cause) With(subject string) Cause { return c + " " + Cause(subject) }

// Code returns c without its subject.
func (c Cause) Code() Cause {
	code, _, _ := strings.Cut(string(c), " ")
	return Cause(code)
}

// Subject returns "" if c has none.
func (c Cause) Subject() string {
	_, subject, _ := strings.Cut(string(c), " ")
	return subject
}

type markedError struct {
	error
	cause Cause
}

func (m *markedError) Unwrap() error { return m.error }

// Mark attaches a cause to an error, unless it is empty. The error's text stays the same.
func Mark(err error, c Cause) error {
	if c == "" {
		return err
	}
	return &markedError{err, c}
}

// Of returns the cause that Mark has attached, or "".
func Of(err error) Cause {
	if m, ok := errors.AsType[*markedError](err); ok {
		return m.cause
	}
	return ""
}
