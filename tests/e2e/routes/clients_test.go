package routes_test

// This file has the requests that real clients send, and that a guard could mistake for an attack.

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
	"syscall"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// dial opens a connection to the proxy listener, and sends the start of a request.
func (in *instance) dial(text string) (*net.TCPConn, *bufio.Reader) {
	in.t.Helper()
	conn, err := new(net.Dialer).DialContext(in.t.Context(), "tcp", in.proxy)
	check(in.t, err)
	in.t.Cleanup(func() { _ = conn.Close() })
	_, err = io.WriteString(conn, text)
	check(in.t, err)
	return conn.(*net.TCPConn), bufio.NewReader(conn)
}

// inFrontOfRaw is inFrontOf for an origin that net/http cannot be. It gets the request's first line.
func inFrontOfRaw(t *testing.T, answer func(line string, rest *bufio.Reader, conn net.Conn)) string {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				defer func() { _ = conn.Close() }()
				rest := bufio.NewReader(conn)
				first, err := rest.ReadString('\n')
				for line := first; err == nil && line != "\r\n"; {
					line, err = rest.ReadString('\n')
				}
				answer(strings.TrimSpace(first), rest, conn)
			}()
		}
	}()
	return "namespaces: { site: { loader: { http: { origin: 'http://" + listener.Addr().String() + "' } } } }\n"
}

func TestUnusualPathsReachTheOriginAsSent(t *testing.T) {
	t.Parallel()
	origin := inFrontOfRaw(t, func(line string, _ *bufio.Reader, conn net.Conn) {
		_, _ = fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nConnection: close\r\nCache-Control: max-age=600\r\nX-Line: %s\r\nContent-Length: 0\r\n\r\n", line)
	})
	in := start(t, listeners+embedded+origin+`routes: [{ path: /, namespace: site }, { path: /flat/Packages, namespace: site, tags: index }]`)
	for target, cached := range map[string]bool{"/flat/./Packages": true, "/./a.deb": true, "/100%-cotton": true, "/50%?off=%": true,
		"/flat/../pool/a.deb": false, "/echo/a%2F..%2Fb": false, "/flat//Packages": false, "/flat/Packages;v=1": false} {
		for i, method := range []string{"GET", "GET", "HEAD", "DELETE", "GET"} {
			line := method + " " + target + " HTTP/1.1"
			_, response := in.dial(line + "\r\nHost: localhost\r\n\r\n")
			got, err := http.ReadResponse(response, nil)
			check(t, err)
			_ = got.Body.Close()
			hit, wantHit := strings.Contains(got.Header.Get("Cache-Status"), "; hit"), cached && (i == 1 || i == 2)
			if got.StatusCode != http.StatusOK || hit != wantHit || !hit && got.Header.Get("X-Line") != line {
				t.Errorf("%s: got %d %v", line, got.StatusCode, got.Header)
			}
		}
	}
	in.expect("GET /flat/./Packages", http.StatusOK, "") // a write to another spelling may have invalidated it
	in.expectHits("/flat/./Packages")
	in.call("DELETE", "site/tags/index", "")
	in.expectHits("!/flat/./Packages")
}

func TestPathsCannotReachAnotherNamespace(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+strings.Replace(unchangedAPI(t), "site:", "blocked: { type: store }, site:", 1)+
		"routes: [{ path: /, namespace: site }, { path: /admin, namespace: blocked }]")
	for _, path := range []string{"/a/../admin", "/a/..%2Fadmin", "/%2e/admin", "//admin", "/admin;v=1", "/.;/admin"} {
		in.expect("GET "+path, http.StatusBadRequest, "path")
	}
	in.expect("GET /./admin", http.StatusNotFound, "key-not-found")
}

func TestSuffixRoutes(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+unchangedAPI(t)+`routes:
  - { path: /, namespace: site }
  - { path: /api/, namespace: site }
  - { path: "/*.css", namespace: site, ttl: { override: 5m }, credentials: strip }
  - { path: /live/, namespace: site, ttl: { override: 5m } }
  - { path: "/live/*.m3u8", namespace: site, tags: playlists, ttl: { override: 5m } }
`)
	in.expectHits("!/a/b.css /a/b.css !/api/b.css !/api/b.css !/a.css/b !/a.css/b !/me;.css !/me;.css", "Cookie: u=1")
	in.expectHits("!/live/a.m3u8 !/live/hd/a.m3u8?v=1 !/live/a1.ts")
	in.call("DELETE", "site/tags/playlists", "")
	in.expectHits("!/live/a.m3u8 !/live/hd/a.m3u8?v=1 /live/a1.ts")
}

func TestPurgeOfAURLThatLooksLikeAPattern(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+unchangedAPI(t)+"routes: [{ path: /, namespace: site, ttl: { override: 5m }, purge: 127.0.0.0/8 }]")
	for _, url := range []string{"/wiki/M*A*S*H", "/wiki/A*_search_algorithm", "/wiki/US$"} {
		in.expectHits("!" + url)
		in.expect("PURGE "+url, http.StatusBadRequest, "only the exact URL was invalidated")
		in.expectHits("!" + url)
		in.expect("PURGE "+url, http.StatusOK, "", "X-Purge-Method: exact")
		in.expectHits("!" + url)
	}
	in.expectHits("!/wiki/A* !/%d0%bf/")
	in.expect("PURGE /wiki/A*", http.StatusOK, "", "X-Purge-Method: exact")
	in.expect("PURGE /%D0%BF/", http.StatusOK, "")
	in.expectHits("!/wiki/A* !/%d0%bf/ /wiki/A*_search_algorithm")
}

func TestRedisClientsMaySpellAURLInAnyWay(t *testing.T) {
	t.Parallel()
	in := start(t, strings.Replace(listeners, "http:", "resp: { address: '127.0.0.1:0' }, http:", 1)+embedded+unchangedAPI(t)+
		"routes: [{ path: /, namespace: site, ttl: { override: 5m } }]")
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", in.host.Addr("resp"))
	check(t, err)
	defer func() { _ = conn.Close() }()
	replies := bufio.NewReader(conn)
	in.expectHits("!/caf%C3%A9")
	for _, command := range []string{"DEL site:/café", "EXPIRE site:/caf%c3%a9 0"} {
		words := strings.Fields(command)
		_, _ = fmt.Fprintf(conn, "*%d\r\n", len(words))
		for _, word := range words {
			_, _ = fmt.Fprintf(conn, "$%d\r\n%s\r\n", len(word), word)
		}
		if reply, err := replies.ReadString('\n'); reply != ":1\r\n" {
			t.Errorf("%s: %q, %v", command, reply, err)
		}
		in.expectHits("!/caf%C3%A9")
	}
}

func TestUpgradedConnectionCanBeHalfClosed(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+allOfSite+inFrontOfRaw(t, func(_ string, rest *bufio.Reader, conn net.Conn) {
		_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
		input, _ := io.ReadAll(rest)
		_, _ = fmt.Fprintf(conn, "got %s", input)
	}))
	conn, response := in.dial("GET /attach HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
	handshake, err := http.ReadResponse(response, nil)
	check(t, err)
	_ = handshake.Body.Close()
	_, _ = io.WriteString(conn, "input")
	check(t, conn.CloseWrite())
	if reply, err := io.ReadAll(response); string(reply) != "got input" {
		t.Errorf("got %q, %v", reply, err)
	}
}

func TestTruncatedBodyResetsAnHTTP10Connection(t *testing.T) {
	t.Parallel()
	received := make(chan struct{}, 2)
	in := start(t, listeners+embedded+allOfSite+inFrontOfRaw(t, func(_ string, _ *bufio.Reader, conn net.Conn) {
		_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nCache-Control: max-age=600\r\nTransfer-Encoding: chunked\r\n\r\n")
		_, _ = io.WriteString(httputil.NewChunkedWriter(conn), "half")
		<-received
	}))
	_, response := in.dial("GET / HTTP/1.0\r\nHost: localhost\r\n\r\n")
	_, err := response.Peek(1)
	check(t, err)
	close(received)
	if text, err := io.ReadAll(response); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %q and then %v, want a reset", text, err)
	}
}

func TestWriteToAnUnreachableOriginKeepsTheCache(t *testing.T) {
	t.Parallel()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	check(t, err)
	origin := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})} //nolint:gosec // only the proxy connects
	origin.SetKeepAlivesEnabled(false)
	go func() { _ = origin.Serve(listener) }()
	in := start(t, listeners+embedded+productRoutes+"namespaces: { site: { loader: { http: { origin: 'http://"+listener.Addr().String()+"' } } } }")
	in.expectHits("!/products !/products/1")
	check(t, origin.Close())
	for _, body := range []string{"", "{}"} {
		if r := servicetest.Do(t, in.proxy, "PATCH /products/1", body); r.Status != http.StatusBadGateway {
			t.Errorf("the write got %d", r.Status)
		}
	}
	in.expectHits("/products /products/1")
}

func TestLogNamesTheFlagOfTheTimeout(t *testing.T) {
	t.Parallel()
	origin := inFrontOf(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	in := start(t, listeners+embedded+allOfSite+strings.Replace(origin, "loader:", "loads: { timeout: 50ms }, loader:", 1))
	in.expect("GET /", http.StatusGatewayTimeout, "")
	servicetest.Eventually(t, "the log names --timeout", func() bool { return strings.Contains(in.log.String(), "--timeout") })
}
