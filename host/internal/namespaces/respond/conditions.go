package respond

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/internal/net/httpfield"
)

// preconditions returns 412 or 304 if a condition of the request fails, and otherwise 0.
func (p *Plan) preconditions(h httpfield.Header) int {
	if tags := h.Lines("If-Match"); tags != nil {
		if !listsTag(tags, p.ETag, false) {
			return http.StatusPreconditionFailed
		}
	} else if modified, known := modifiedSince(p.fields.lastModified, h.Lines("If-Unmodified-Since")); known && modified {
		return http.StatusPreconditionFailed
	}
	if tags := h.Lines("If-None-Match"); tags != nil {
		if listsTag(tags, p.ETag, true) {
			return http.StatusNotModified
		}
		return 0
	}
	// Without Last-Modified, a cache uses Date (RFC 9111, section 4.3.2).
	if modified, known := modifiedSince(cmp.Or(p.fields.lastModified, p.fields.date), h.Lines("If-Modified-Since")); known && !modified {
		return http.StatusNotModified
	}
	return 0
}

// modifiedSince compares a stored date with that of a condition. known is false unless both are valid.
func modifiedSince(stored string, condition []string) (modified, known bool) {
	if stored == "" || len(condition) != 1 {
		return false, false
	}
	at, storedErr := http.ParseTime(stored)
	since, err := http.ParseTime(condition[0])
	return at.After(since), storedErr == nil && err == nil
}

// wantsRange reports whether the Range header applies. A range always refers to the stored body,
// never to the compressed form, whose bytes may differ between releases.
func (p *Plan) wantsRange(h httpfield.Header) bool {
	if len(h.Lines("Range")) != 1 || p.value.IgnoreRange || p.isHead || p.Stored.Status != http.StatusOK {
		return false
	}
	condition := h.Lines("If-Range")
	switch {
	case condition == nil:
		return true
	case len(condition) != 1:
		return false
	case isStrong(condition[0]) && p.value.Namespace.Kind != directory.KindStore:
		return condition[0] == p.ETag && !p.gzipped
	case p.negotiated && acceptsGzip(h):
		return false // a date or a store's tag does not say which coding the client has
	}
	return condition[0] != "" && (isStrong(p.ETag) && condition[0] == p.ETag || condition[0] == p.fields.lastModified)
}

// selectRange narrows the response to one range of bytes. It ignores a header that is malformed
// or has several ranges, as RFC 9110 allows.
func (p *Plan) selectRange(header string) {
	unit, spec, _ := strings.Cut(header, "=")
	first, last, ok := strings.Cut(strings.TrimSpace(spec), "-")
	from, fromOK := position(first)
	to, toOK := position(last)
	size := uint64(max(p.size, 0))
	switch {
	case !ok || !strings.EqualFold(unit, "bytes") || size == 0:
		return
	case first == "" && toOK:
		from, to = size-min(to, size), size-1
	case fromOK && last == "":
		to = size - 1
	case !fromOK || !toOK || to < from:
		return
	}
	if from >= size {
		p.Status, p.size, p.contentRange = http.StatusRequestedRangeNotSatisfiable, 0, fmt.Sprintf("bytes */%d", size)
		return
	}
	to = min(to, size-1)
	p.start, p.size = int64(from), int64(to-from+1)
	p.Status, p.contentRange = http.StatusPartialContent, fmt.Sprintf("bytes %d-%d/%d", from, to, size)
}

// position parses digits. A number that overflows becomes the largest one.
func position(digits string) (uint64, bool) {
	n, _ := strconv.ParseUint(digits, 10, 64)
	return n, digits != "" && strings.Trim(digits, "0123456789") == ""
}
