package files_test

// This file has the clients of TestSeededHistory, and the rules for what they get.

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/cocache/cocache/tests/support/fileorigin"
)

func newH2CTransport() *http.Transport {
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true)
	return &http.Transport{Protocols: &protocols}
}

// read is the plan of one request.
type read struct {
	url       string
	transport *http.Transport
	// The range is "first-last", "first-" or "-last". A number that is left out is -1, and a whole read has neither.
	first, last int64
	ifRange     string
	// After so many bytes, the client leaves, or stalls.
	interruptAt int64
	leaves      bool
	stall       time.Duration
}

func (r read) rangeHeader() string {
	switch {
	case r.first < 0 && r.last < 0:
		return ""
	case r.first < 0:
		return fmt.Sprintf("bytes=-%d", r.last)
	case r.last < 0:
		return fmt.Sprintf("bytes=%d-", r.first)
	}
	return fmt.Sprintf("bytes=%d-%d", r.first, r.last)
}

// span returns the bytes that the range selects in a file of that size. The end is exclusive.
func (r read) span(size int64) (start, end int64) {
	switch {
	case r.first < 0:
		return max(0, size-r.last), size
	case r.last < 0:
		return r.first, size
	}
	return r.first, min(size, r.last+1)
}

// result is what a client got.
type result struct {
	status  int // 0 without a response
	header  http.Header
	body    []byte
	err     error
	hasLeft bool
}

func (r result) String() string {
	return fmt.Sprintf("status %d, %d bytes, error %v, %v, starting with %.60q", r.status, len(r.body), r.err, r.header, r.body)
}

func (r result) hasFailed() bool {
	return r.err != nil || !slices.Contains([]int{http.StatusOK, http.StatusPartialContent, http.StatusRequestedRangeNotSatisfiable}, r.status)
}

func (r read) do(ctx context.Context) result {
	ctx, cancel := context.WithTimeout(ctx, time.Minute) // only to end a hang
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, r.url, http.NoBody)
	if err != nil {
		return result{err: err}
	}
	request.Host = "files.test"
	for name, value := range map[string]string{"Range": r.rangeHeader(), "If-Range": r.ifRange} {
		if value != "" {
			request.Header.Set(name, value)
		}
	}
	response, err := r.transport.RoundTrip(request)
	if err != nil {
		return result{err: err}
	}
	defer func() { _ = response.Body.Close() }()
	got := result{status: response.StatusCode, header: response.Header}
	var body bytes.Buffer
	_, got.err = body.ReadFrom(io.LimitReader(response.Body, r.interruptAt))
	got.hasLeft = r.leaves
	if got.err == nil && !r.leaves {
		time.Sleep(r.stall)
		_, got.err = body.ReadFrom(response.Body)
	}
	got.body = body.Bytes()
	return got
}

// isOf reports whether the head and all bytes of a response belong to the version. A response that broke off, or
// that its client left, only needs to be a beginning. An error response belongs to every version.
func (r read) isOf(got result, v fileorigin.Version) bool {
	start, end := int64(0), v.Size
	switch got.status {
	case http.StatusOK:
	case http.StatusPartialContent:
		start, end = r.span(v.Size)
		isWanted := r.rangeHeader() != "" && (r.ifRange == "" || r.ifRange == v.ETag)
		if !isWanted || got.header.Get("Content-Range") != fmt.Sprintf("bytes %d-%d/%d", start, end-1, v.Size) {
			return false
		}
	case http.StatusRequestedRangeNotSatisfiable:
		return r.first >= v.Size
	default:
		return true
	}
	// The cache gives a small response an ETag if it has none.
	hasValidators := (v.ETag == "" || got.header.Get("Etag") == v.ETag) && got.header.Get("Last-Modified") == v.LastModified
	isComplete := int64(len(got.body)) == end-start
	mayBeShort := got.err != nil || got.hasLeft
	return hasValidators && (isComplete || mayBeShort) && v.Has(start, got.body)
}
