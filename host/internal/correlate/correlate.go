// Package correlate ties an HTTP request to its log lines and to the requests that its loads make.
package correlate

import (
	"crypto/rand"
	"encoding/hex"
	"net/http"
	"strings"

	"github.com/cocache/cocache/loaders/capability"
)

// Header carries a request's ID.
const Header = "X-Request-Id"

// maxIDBytes bounds what a client can make us repeat.
const maxIDBytes = 128

// GivenID returns the ID that the client or a proxy sent, or "" if there is no usable one.
func GivenID(r *http.Request) string {
	given := r.Header[Header]
	if len(given) != 1 || len(given[0]) > maxIDBytes || strings.ContainsFunc(given[0], unprintable) {
		return ""
	}
	return given[0]
}

func unprintable(r rune) bool { return r <= ' ' || r > '~' }

// NewID returns a random request ID.
func NewID() string {
	var id [8]byte
	rand.Read(id[:]) // never fails
	return hex.EncodeToString(id[:])
}

// WithTrace makes the client's trace context available to loaders. Several traceparent headers
// count as none, as the standard requires.
func WithTrace(r *http.Request) *http.Request {
	header := r.Header["Traceparent"]
	if len(header) != 1 {
		return r
	}
	place := capability.Place{Parent: header[0], State: strings.Join(r.Header["Tracestate"], ",")}
	return r.WithContext(capability.WithTrace(r.Context(), place))
}
