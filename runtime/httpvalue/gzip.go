package httpvalue

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"

	"github.com/cocache/cocache/internal/net/httpfield"
)

const (
	gzipMagic = "\x1f\x8b"
	// MaxExpansion bounds what CheckGzip decodes, as a multiple of the largest value.
	MaxExpansion = 16
)

// EndsInGzip reports whether gzip is the last coding in the lines of a Content-Encoding.
func EndsInGzip(contentEncoding []string) (ends bool) {
	for name := range httpfield.Members(contentEncoding) {
		if !strings.EqualFold(name, "identity") {
			ends = strings.EqualFold(name, "gzip") || strings.EqualFold(name, "x-gzip")
		}
	}
	return ends
}

// CheckGzip returns an error if body begins a gzip stream that is cut off or damaged, which HTTP's framing does not
// always show. Like browsers, it ignores other bytes after the stream. maxBytes is the size of the largest value.
// The error wraps ErrTooLarge if the check would take too long.
func CheckGzip(body []byte, maxBytes int64) error {
	return CheckGzipStream(bytes.NewReader(body), maxBytes)
}

// CheckGzipStream is CheckGzip for a body that is arriving. It may return before the end of that.
func CheckGzipStream(body io.Reader, maxBytes int64) error {
	most := min(maxBytes, 1<<40) * MaxExpansion
	var decoder gzip.Reader
	for rest, left := bufio.NewReader(body), most; ; {
		if next, _ := rest.Peek(len(gzipMagic)); len(next) == 0 || !strings.HasPrefix(gzipMagic, string(next)) {
			return nil
		}
		err := decoder.Reset(rest)
		if err == nil {
			decoder.Multistream(false)
			var n int64
			n, err = io.Copy(io.Discard, io.LimitReader(&decoder, left+1))
			left -= n
		}
		switch {
		case err != nil:
			return fmt.Errorf("the gzip body is incomplete or damaged: %v", err) // which may be io.EOF
		case left < 0:
			return fmt.Errorf("%w: its gzip body decodes to more than %d bytes", ErrTooLarge, most)
		}
	}
}
