package routes_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

func sendsBytes(size int, cacheControl string) http.HandlerFunc {
	body := strings.Repeat("x", size)
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", cacheControl)
		w.Header().Set("Content-Length", strconv.Itoa(size))
		_, _ = io.WriteString(w, body)
	}
}

func TestValueCountsUntilItsReaderHasIt(t *testing.T) {
	const (
		size     = 24 << 20 // more than sockets buffer
		nothing  = "cocache_buffer_budget_used_bytes 0"
		keys     = `{"keys": ["/a"]}`
		sections = "listen: { proxy: { address: '127.0.0.1:0' }, http: { address: '127.0.0.1:0' }, resp: { address: '127.0.0.1:0' } }\n" + embedded +
			"limits: { max-value-bytes: 32MiB, max-batch-bytes: 32MiB }\nroutes: [{ path: /, namespace: site }]\n"
	)
	in := start(t, sections+inFrontOf(t, sendsBytes(size, "no-store")))
	for name, c := range map[string]struct{ listener, request string }{
		"key API": {"http", "GET /v1/namespaces/site/keys/%2Fa HTTP/1.1\r\nHost: localhost\r\n\r\n"},
		"batch": {"http", fmt.Sprintf("POST /v1/namespaces/site/batch/get HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
			len(keys), keys)},
		"Redis protocol": {"resp", "*2\r\n$3\r\nGET\r\n$7\r\nsite:/a\r\n"},
	} {
		conn, err := net.Dial("tcp", in.host.Addr(c.listener))
		check(t, err)
		_, err = io.WriteString(conn, c.request)
		check(t, err)
		_, err = io.CopyN(io.Discard, conn, 1<<10)
		check(t, err)
		if strings.Contains(servicetest.Do(t, in.api, "GET /metrics", "").Body, "\n"+nothing+"\n") {
			t.Errorf("%s: the value of a stalled client does not count", name)
		}
		check(t, conn.Close())
		in.expectMetrics(nothing)
	}
}

func TestOnlyTenantsAreLimitedToAShareOfTheBuffers(t *testing.T) {
	for fields, cached := range map[string]bool{"": true, "tenant: acme, ": false} {
		site := strings.Replace(inFrontOf(t, sendsBytes(700<<10, "max-age=600")), "loader:", fields+"loader:", 1)
		in := start(t, listeners+embedded+"limits: { max-buffer-bytes: 1MiB }\nroutes: [{ path: /, namespace: site }]\n"+site)
		in.expect("GET /a", http.StatusOK, "x")
		if r := in.expect("GET /a", http.StatusOK, "x"); isHit(r) != cached {
			t.Errorf("with %q, the second response has %q", fields, r.Header.Get("Cache-Status"))
		}
	}
}
