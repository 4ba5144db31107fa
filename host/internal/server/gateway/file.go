package gateway

import (
	"io"
	"net/http"
	"os"

	"github.com/cocache/cocache/internal/bytepool"
)

const (
	// countedFileBytes is how much of a file is sent before it is added to the tenant's usage.
	countedFileBytes = 1 << 20
	copyBufferBytes  = 64 << 10
)

// ReadFrom serves io.Copy. For an *io.LimitedReader of an *os.File, it uses sendfile if the response
// is plain HTTP/1.1 with a Content-Length. A source that ends early is no error, and Write may go on.
func (x *exchange) ReadFrom(source io.Reader) (written int64, err error) {
	x.WriteHeader(http.StatusOK)
	if x.Request.Method == http.MethodHead {
		return io.Copy(io.Discard, source)
	}
	if part, ok := source.(*io.LimitedReader); ok {
		if written, err = x.sendPart(part); err != nil || part.N <= 0 {
			return written, err
		}
	}
	buffer := bytepool.Get(copyBufferBytes)
	copied, err := io.CopyBuffer(struct{ io.Writer }{x}, source, *buffer)
	if err == nil { // HTTP/2 may still be reading the data of a Write that has failed
		bytepool.Put(buffer)
	}
	return written + copied, err
}

// sendPart sends as much of part as the kernel can, which may be nothing.
func (x *exchange) sendPart(part *io.LimitedReader) (written int64, err error) {
	file, isFile := part.R.(*os.File)
	for isFile && part.N > 0 {
		sent, err := x.SendFile(file, min(part.N, countedFileBytes))
		part.N -= sent
		written += sent
		x.bodyBytes += sent
		x.countServed(int(sent))
		if err != nil || sent == 0 {
			return written, err
		}
	}
	return written, nil
}
