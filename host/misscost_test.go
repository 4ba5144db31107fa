//go:build !race

package host_test

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/capture"
	"github.com/cocache/cocache/tests/support/redistest"
)

// skipHead reads the head of an HTTP message without allocating, and reports whether its first line has the prefix.
func skipHead(in *bufio.Reader, prefix string) bool {
	line, err := in.ReadSlice('\n')
	hasPrefix := bytes.HasPrefix(line, []byte(prefix))
	for err == nil && len(line) > len("\r\n") {
		line, err = in.ReadSlice('\n')
	}
	return hasPrefix && err == nil
}

// startQuietOrigin returns the URL of an origin that serves one connection, and does not allocate.
func startQuietOrigin(t *testing.T, body string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	response := fmt.Appendf(nil, "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer func() { _ = conn.Close() }()
		for in := bufio.NewReader(conn); skipHead(in, "GET "); {
			_, _ = conn.Write(response) // the read fails too
		}
	}()
	return "http://" + l.Addr().String()
}

// The counts are those of the service's process, from the socket to Redis and the origin, and back. One reader is the
// worst case, because concurrent ones share their round trips to Redis.
func TestMissAllocations(t *testing.T) {
	module, err := filepath.Abs("../loaders/wasm/testdata/guest-c/guest.wasm")
	if err != nil {
		t.Fatal(err)
	}
	redis, body := redistest.Start(t), strconv.Quote(strings.Repeat("x", 1022))
	for _, tt := range []struct {
		engine, settings string
		want             float64
	}{
		{"wasm", fmt.Sprintf("file: %q", module), 150},
		{"js", `inline: 'export const load = async (key) => (await fetch(key.slice("fetch/".length))).json()'`, 161},
	} {
		t.Run(tt.engine, func(t *testing.T) {
			origin := startQuietOrigin(t, body)
			s := &service{t: t, log: &capture.Buffer{}}
			s.text.Store(new(fmt.Sprintf("version: 1\nlisten: { http: { address: '127.0.0.1:0' } }\nredis: { addresses: [%q], command-timeout: 20s }\n"+
				"namespaces: { %s: { loader: { %[2]s: { %s }, allow: { http: [%q], networks: [127.0.0.0/8] } } } }\n",
				redis.Addr, tt.engine, tt.settings, origin)))
			s.start(s.read)
			conn, err := net.Dial("tcp", s.addr)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = conn.Close() }()
			_ = conn.SetDeadline(time.Now().Add(time.Minute)) // fails only if it is closed

			in, serial := bufio.NewReader(conn), int64(0)
			start := []byte("GET /v1/namespaces/" + tt.engine + "/keys/" + url.PathEscape("fetch/"+origin+"/"))
			request := make([]byte, 0, 1<<10)
			miss := func() {
				serial++
				request = strconv.AppendInt(append(request[:0], start...), serial, 10)
				_, _ = conn.Write(append(request, " HTTP/1.1\r\nHost: localhost\r\n\r\n"...)) // the read fails too
				if !skipHead(in, "HTTP/1.1 200 ") {
					t.Fatalf("miss %d failed; the log is:\n%s", serial, s.log)
				}
				_, _ = in.Discard(len(body)) // likewise
			}
			// Background work, and the scheduler's waits on a busy machine, can only add allocations.
			least := testing.AllocsPerRun(10, miss)
			for i := 0; i < 50 && least > tt.want; i++ {
				least = min(least, testing.AllocsPerRun(10, miss))
			}
			if least > tt.want {
				t.Errorf("a miss makes %v allocations, want at most %v", least, tt.want)
			}
		})
	}
}
