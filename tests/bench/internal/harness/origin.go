package harness

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// Origin is the HTTP server behind the caches.
type Origin struct {
	Requests atomic.Int64
	address  string
}

// StartOrigin serves JSON that may be cached for ten minutes, which is also cocache's default TTL.
// It calls value with the last segment of the path, and responds after the delay.
func StartOrigin(t *testing.T, delay time.Duration, value func(key string) string) *Origin {
	return StartCustomOrigin(t, serveValues(delay, value))
}

func serveValues(delay time.Duration, value func(key string) string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body := value(path.Base(r.URL.Path))
		time.Sleep(delay)
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		w.Header().Set("Cache-Control", "max-age=600")
		_, _ = io.WriteString(w, body) // clients disconnect at the end of a run
	}
}

// StartCustomOrigin counts the requests to a handler.
func StartCustomOrigin(t *testing.T, serve http.HandlerFunc) *Origin {
	o := &Origin{}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		o.Requests.Add(1)
		serve(w, r)
	}))
	t.Cleanup(s.Close)
	o.address = s.Listener.Addr().String()
	return o
}

// AsOrigin lets a cache stand in front of the server. Its requests are not counted.
func (s *Server) AsOrigin() *Origin { return &Origin{address: s.Address} }

// URL returns the URL of the origin, without a path.
func (o *Origin) URL() string {
	return "http://" + o.address
}

// Document returns a JSON object of size bytes, with one string that starts with the prefix.
func Document(prefix string, size int) string {
	head, tail := `{"text":"`+prefix, `"}`
	return head + strings.Repeat("x", size-len(head)-len(tail)) + tail
}
