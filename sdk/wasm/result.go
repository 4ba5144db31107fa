//go:build wasip1

package wasm

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/sdk/abi"
)

// Result is the answer for one key. Make one with Value, Respond, Absent, Retry or Error;
// a zero Result fails the key, so that one that was forgotten in a batch shows.
type Result struct {
	answer abi.Answer
	made   bool
	record []byte // empty; its capacity holds Body at its place in a response of one answer
}

// Value is the key's value, encoded as the namespace's codec says. It copies b.
func Value(b []byte) Result {
	record := append(make([]byte, abi.ResponseRecord, abi.ResponseRecord+len(b)+len(b)/32), b...) // with room for tags
	return Result{abi.Answer{Status: abi.StatusValue, TTLMS: abi.TTLDefault, Body: record[abi.ResponseRecord:]}, true, record[:0]}
}

// Respond answers with an HTTP status, header lines and a body, whatever the namespace's codec is.
func Respond(status int, header [][2]string, body []byte) Result {
	b := append(strconv.AppendInt(nil, int64(status), 10), '\n')
	for _, h := range header {
		// The host refuses a carriage return, so a line feed cannot start another header.
		b = append(append(b, strings.ReplaceAll(h[0]+": "+h[1], "\n", "\r")...), '\n')
	}
	return Result{abi.Answer{Status: abi.StatusResponse, TTLMS: abi.TTLDefault, Body: append(append(b, '\n'), body...)}, true, nil}
}

// Absent says that the key does not exist.
func Absent() Result {
	return Result{abi.Answer{Status: abi.StatusAbsent, TTLMS: abi.TTLDefault}, true, nil}
}

// Retry reports a temporary failure of the source; after is the minimum delay
// before a retry, 0 when that is not known.
func Retry(message string, after time.Duration) Result {
	r := Result{abi.Answer{Status: abi.StatusRetry, TTLMS: abi.TTLDefault, Body: []byte(message)}, true, nil}
	if after > 0 {
		r.answer.TTLMS = milliseconds(after)
	}
	return r
}

// Error says that the load failed. The code is a short identifier for clients
// and may be empty.
func Error(code, message string) Result {
	return Result{abi.Answer{Status: abi.StatusError, TTLMS: abi.TTLDefault, Body: []byte(message), Code: []byte(code)}, true, nil}
}

// TTL sets how long the result may be cached. The host refuses less than a
// millisecond.
func (r Result) TTL(ttl time.Duration) Result {
	r.answer.TTLMS = milliseconds(ttl)
	return r
}

// Forever caches the result with no expiry.
func (r Result) Forever() Result {
	r.answer.TTLMS = abi.TTLForever
	return r
}

// Version gives the answer a version, which orders the values of one key.
func (r Result) Version(version uint64) Result {
	r.answer.Version = version
	return r
}

// ContentType gives a raw value a content type.
func (r Result) ContentType(contentType string) Result {
	r.answer.ContentType = []byte(contentType)
	return r
}

// Tags adds tags by which a value or an absent result can be invalidated.
func (r Result) Tags(tags ...string) Result {
	r.answer.Tags = slices.Clip(r.answer.Tags) // other Results may share the array
	for _, tag := range tags {
		r.answer.Tags = append(r.answer.Tags, []byte(tag))
	}
	return r
}

// NoStore returns the value to waiting readers without caching it.
func (r Result) NoStore() Result {
	switch r.answer.Status {
	case abi.StatusValue:
		r.answer.Status = abi.StatusNoStore
	case abi.StatusResponse:
		r.answer.Status = abi.StatusResponseNoStore
	}
	return r
}

// milliseconds cuts at the longest time there is and rounds down.
func milliseconds(d time.Duration) uint32 {
	return uint32(min(max(d.Milliseconds(), 0), int64(abi.TTLMax)))
}
