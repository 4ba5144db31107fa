package httpfield

import (
	"net/http"
	"strings"
)

// IsGRPC reports whether a request is a gRPC call. It leaves out gRPC-Web, whose servers may speak HTTP/1.1.
func IsGRPC(h http.Header) bool {
	variant, ok := strings.CutPrefix(h.Get("Content-Type"), "application/grpc")
	return ok && !strings.HasPrefix(variant, "-web")
}
