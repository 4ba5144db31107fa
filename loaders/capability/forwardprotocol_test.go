package capability

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

func TestForwardToHTTP2Origin(t *testing.T) {
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body)
		if r.URL.Path == "/recycle" {
			w.Header().Set("Connection", "close") // GOAWAY
		}
		_, _ = fmt.Fprintf(w, "%s %d", r.Proto, n)
	}))
	srv.EnableHTTP2 = true
	srv.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
	srv.StartTLS()
	defer srv.Close()
	f := localFetcher(t, FetchConfig{TLS: FetchTLS{CAFile: caFile(t, srv)}}, srv)
	expect := func(target string, size int, h http.Header, proto string) {
		req := &http.Request{Method: http.MethodPost, Header: h, ContentLength: int64(size), Body: io.NopCloser(strings.NewReader(strings.Repeat("x", size)))}
		resp, err := f.Forward(t.Context(), req, target)
		if err != nil {
			t.Error(err)
			return
		}
		defer func() { _ = resp.Body.Close() }()
		if got, _ := io.ReadAll(resp.Body); string(got) != fmt.Sprint(proto, " ", size) {
			t.Errorf("%d bytes with %v: the origin saw %s, want %s", size, h, got, proto)
		}
	}
	expect("/", 1, http.Header{"Connection": {"Upgrade"}, "Upgrade": {"SPDY/3.1"}}, "HTTP/1.1")
	expect("/", maxKeptBody+1, http.Header{}, "HTTP/1.1")
	expect("/", maxKeptBody+1, http.Header{"Content-Type": {"application/grpc"}}, "HTTP/2.0")
	expect("/", maxKeptBody+1, http.Header{"Content-Type": {"application/grpc-web"}}, "HTTP/1.1")
	var clients sync.WaitGroup
	for client := range 8 {
		clients.Go(func() {
			for i := range 20 {
				target := "/"
				if client == 0 && i%4 == 0 {
					target = "/recycle"
				}
				expect(target, 100, http.Header{}, "HTTP/2.0")
			}
		})
	}
	clients.Wait()
}
