package capability

// A unary gRPC call is an ordinary request that needs HTTP/2, and whose result is in the trailers.

import (
	"maps"
	"net/http"

	"github.com/cocache/cocache/internal/net/httpfield"
)

// protoH2C in Request.Proto, which net/http ignores, makes the pool use HTTP/2 without TLS.
const protoH2C = "h2c"

// needsH2C reports whether h is a gRPC call without TLS. Every gRPC client sends TE. Without it, a
// request uses HTTP/1.1, as the bridges of some proxies expect.
func (h *hop) needsH2C() bool {
	return h.origin.scheme == "http" && h.header["Te"] != nil && httpfield.IsGRPC(h.header)
}

// trailersOf returns nil without any. The body must have been read.
//
// A gRPC call that fails at once has its trailers in place of headers. They are copied, so that a
// loader finds the status in one place.
func trailersOf(resp *http.Response) http.Header {
	trailer := resp.Trailer
	maps.DeleteFunc(trailer, func(_ string, values []string) bool { return values == nil }) // announced, but not sent
	if len(trailer) > 0 {
		return trailer
	}
	if resp.Header["Grpc-Status"] == nil {
		return nil
	}
	trailer = resp.Header.Clone()
	delete(trailer, "Content-Type")
	return trailer
}
