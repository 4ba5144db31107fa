package httpserver

import (
	"errors"
	"io"
	"net"
	"net/http"
)

// maxDiscard is how much unread request body is skipped to keep a connection open, as in
// http.Server.
const maxDiscard = 256 << 10

// requestBody tracks how far a request body has been read.
type requestBody struct {
	source    io.Reader
	ctx       *requestContext
	remaining int64 // negative if the body is chunked
	err       error // the first error, which is io.EOF after a complete body
}

func (b *requestBody) Read(p []byte) (int, error) {
	if b.err != nil {
		return 0, b.err
	}
	n, err := b.source.Read(p)
	b.remaining -= int64(n)
	b.err = err
	if err == io.EOF {
		b.ctx.bodyRead()
	} else if err != nil && connectionFailed(err) {
		b.ctx.cancel()
	}
	return n, err
}

// connectionFailed tells a disconnect or timeout from a malformed body.
func connectionFailed(err error) bool {
	var failure net.Error
	return errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, &failure)
}

// Close reads nothing, unlike the source's, which would read a body of any size to its end.
func (b *requestBody) Close() error {
	if b.err == nil {
		b.err = http.ErrBodyReadAfterClose
	}
	return nil
}

// discard skips the rest of the body and reports whether it reached the next request.
func (b *requestBody) discard() bool {
	if b.err == nil && b.remaining < maxDiscard {
		_, _ = io.CopyN(io.Discard, b, maxDiscard+1) // Read keeps the error
	}
	return b.err == io.EOF
}
