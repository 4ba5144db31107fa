package capability

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestResponseFieldsAreLimited(t *testing.T) {
	srv := target(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header()["Date"] = nil
		w.Header()["A"] = make([]string, maxResponseFields-1+len(r.URL.RawQuery)) // besides Content-Length
	})
	f := localFetcher(t, FetchConfig{}, srv)
	mustFetch(t, f, FetchRequest{URL: srv.URL})
	_ = mustFail(t, f, FetchRequest{URL: srv.URL + "/?a"}, "1001 header fields, but the limit is 1000")
}

// headOrigin answers /large with a large head, which it finishes on request, and other paths with a small head and a large body.
type headOrigin struct {
	finish  chan struct{}
	written atomic.Int32 // unfinished heads that the client has read
}

func (o *headOrigin) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		defer func() { _ = server.Close() }()
		request := make([]byte, 1<<10)
		_, _ = server.Read(request) // a failure shows in the client
		padding := strings.Repeat("a", 3*smallHead)
		if !strings.Contains(string(request), "/large") {
			_, _ = io.WriteString(server, "HTTP/1.1 200 OK\n\n"+padding)
			return
		}
		if _, err := io.WriteString(server, "HTTP/1.1 200 OK\nA: "+padding); err == nil {
			o.written.Add(1)
			<-o.finish
			_, _ = io.WriteString(server, "\n\n")
		}
	}()
	return client, nil
}

func TestLargeHeadsTakeTurns(t *testing.T) {
	for _, method := range []string{http.MethodGet, http.MethodPost} { // they have different clients
		synctest.Test(t, func(t *testing.T) {
			const url = "http://origin.test"
			o := &headOrigin{finish: make(chan struct{})}
			f := newFetcher(t, FetchConfig{Origins: []string{url}})
			f.pool.dial = o.dial
			fetch := func(path string, timeout time.Duration) error {
				_, err := f.Begin().Do(t.Context(), FetchRequest{Method: method, URL: url + path, Timeout: timeout})
				return err
			}
			var requests sync.WaitGroup
			for range 3 * maxLargeHeads {
				requests.Go(func() {
					if err := fetch("/large", time.Minute); err != nil {
						t.Errorf("%s: %v", method, err)
					}
				})
			}
			synctest.Wait()
			if err := fetch("/small", time.Second); err != nil {
				t.Errorf("%s of a small head: %v", method, err)
			}
			if err := fetch("/large", time.Second); err == nil {
				t.Errorf("%s without a turn did not time out", method)
			}
			if got := o.written.Load(); got != maxLargeHeads {
				t.Errorf("%s: %d large heads are being read, want %d", method, got, maxLargeHeads)
			}
			close(o.finish)
			requests.Wait()
			if taken := len(f.pool.current.heads); taken > 0 {
				t.Errorf("%s: %d turns were not returned", method, taken)
			}
		})
	}
}
