package gateway

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/httpserver"
	"github.com/cocache/cocache/host/internal/server/request"
	"github.com/cocache/cocache/internal/net/sendfile"
)

// fileServer is an exchange whose Serve is the test's.
type fileServer struct {
	*exchange
	serve func(*exchange)
}

func (s fileServer) Serve() *problem.Problem {
	s.serve(s.exchange)
	return nil
}

// sendingListener counts the bytes that its connections send with sendfile.
type sendingListener struct {
	net.Listener
	sent atomic.Int64
}

type sendingConn struct {
	net.Conn
	sent *atomic.Int64
}

func (l *sendingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return sendingConn{c, &l.sent}, err
}

func (c sendingConn) SendFile(file *os.File, n int64) (int64, error) {
	sent, err := sendfile.ToSocket(c.Conn, file, n)
	c.sent.Add(sent)
	return sent, err
}

func TestCopyOfAFile(t *testing.T) {
	const size, offset = 2*countedFileBytes + 1000, 7
	content := make([]byte, offset+size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
	path := filepath.Join(t.TempDir(), "part")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	whole := "<" + string(content[offset:]) + ">"
	for name, c := range map[string]struct {
		method      string
		length      int   // the Content-Length, if it is positive
		limit       int64 // of the reader
		http2, held bool
		want        string
		bySendfile  int64
		err         error
	}{
		"whole":        {length: size + 2, limit: size, want: whole, bySendfile: size},
		"with a watch": {length: size + 2, limit: size, held: true, want: whole, bySendfile: size},
		"start":        {length: 12, limit: 10, want: whole[:11] + ">", bySendfile: 10},
		"nothing":      {length: 2, want: "<>"},
		"short file":   {length: size + 2, limit: size + 1, want: whole, bySendfile: size},
		"too long":     {length: 11, limit: size, want: whole[:11], bySendfile: 10, err: http.ErrContentLength},
		"chunked":      {limit: size + 1, want: whole},
		"HTTP/2":       {length: size + 2, limit: size + 1, http2: true, want: whole},
		"HEAD":         {method: http.MethodHead, length: size + 2, limit: size},
	} {
		t.Run(name, func(t *testing.T) {
			type outcome struct {
				copied, logged, billed int64
				err                    error
			}
			outcomes := make(chan outcome, 1)
			handler := func(w http.ResponseWriter, r *http.Request) {
				file, err := os.Open(path)
				if err != nil {
					t.Error(err)
				}
				defer func() { _ = file.Close() }()
				_, _ = file.Seek(offset, io.SeekStart) // the client checks the body
				var got outcome
				x := &exchange{gateway: &gateway{}, namespace: &directory.Namespace{CountServed: func(n int) { got.billed += int64(n) }}}
				listener := &request.Listener{Log: slog.New(slog.DiscardHandler), Observe: func(string, int, time.Duration) {}, Anonymous: true}
				x.Run(listener, w, r, fileServer{x, func(x *exchange) {
					if c.length > 0 {
						x.Header().Set("Content-Length", strconv.Itoa(c.length))
					}
					if c.held {
						x.Holder()
					}
					hasBody := r.Method != http.MethodHead
					if hasBody {
						_, _ = io.WriteString(x, "<")
					}
					got.copied, got.err = io.Copy(x, &io.LimitedReader{R: file, N: c.limit})
					if hasBody && got.err == nil {
						_, _ = io.WriteString(x, ">")
					}
				}})
				got.logged = x.bodyBytes
				outcomes <- got
			}
			socket, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			var protocols http.Protocols
			protocols.SetHTTP1(!c.http2)
			protocols.SetUnencryptedHTTP2(c.http2)
			listener := &sendingListener{Listener: socket}
			server := httpserver.New(&http.Server{Handler: http.HandlerFunc(handler), Protocols: &protocols, MaxHeaderBytes: 4 << 10})
			go func() { _ = server.Serve(listener) }() // until Close
			defer func() { _ = server.Close() }()

			req, _ := http.NewRequest(c.method, "http://"+socket.Addr().String(), nil)
			resp, err := (&http.Transport{Protocols: &protocols}).RoundTrip(req)
			if err != nil {
				t.Fatal(err)
			}
			var body bytes.Buffer
			if _, err := body.ReadFrom(resp.Body); err != nil || body.String() != c.want {
				t.Errorf("the body has %d bytes, want %d others: %v", body.Len(), len(c.want), err)
			}
			got, served := <-outcomes, int64(len(c.want))
			if !errors.Is(got.err, c.err) || c.err == nil && got.copied != min(c.limit, size) {
				t.Errorf("copied %d bytes: %v", got.copied, got.err)
			}
			if got.billed != served || got.logged != served {
				t.Errorf("billed %d and logged %d bytes, want %d", got.billed, got.logged, served)
			}
			if sent := listener.sent.Load(); runtime.GOOS == "linux" && sent != c.bySendfile {
				t.Errorf("sendfile sent %d bytes, want %d", sent, c.bySendfile)
			}
		})
	}
}
