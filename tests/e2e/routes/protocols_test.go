package routes_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const allOfSite = "routes: [{ path: /, namespace: site }]\n"

// converse sends a request that ends the connection, and returns all that comes back.
func converse(t *testing.T, network, address, request string) string {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), network, address)
	check(t, err)
	defer func() { _ = conn.Close() }()
	check(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	_, err = io.WriteString(conn, strings.Replace(request, "\r\n", "\r\nHost: localhost\r\nConnection: close\r\n", 1))
	check(t, err)
	reply, err := io.ReadAll(conn)
	check(t, err)
	return string(reply)
}

func TestPathSpellingsStayInsideTheirRoute(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+`
routes:
  - { path: "/users/{id}", namespace: site }
  - { path: "/u/{id}", namespace: site, key: "/users/{id}" }
  - { path: /api, namespace: site }
  - { path: /api/me, namespace: site, credential-headers: [X-Customer] }
  - { path: /api/open, namespace: site, cors: { origins: "*" } }
`+inFrontOf(t, func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.RequestURI) }))
	for _, path := range []string{"/users/7%2Forders", "/u/7%2forders", "/users/7%5Corders", "/api//open"} {
		in.expect("GET "+path, 400, "another route")
		in.expect("DELETE "+path, 400, "another route")
	}
	for _, path := range []string{"/api//me", "/api/%2Fme", "/api/me;x", "/api/me%2F1"} {
		if status := in.expect("GET "+path, 200, path).Header.Get("Cache-Status"); !strings.HasSuffix(status, "detail=ambiguous-path") {
			t.Errorf("%s: %s", path, status)
		}
	}
	for _, path := range []string{"/api/projects/group%2Fname", "/api/a//b;c", "/users/7?next=%2Fa//b"} {
		in.expect("GET "+path, 200, path)
	}
}

func TestOfferOfTLSIsIgnored(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+allOfSite+inFrontOf(t, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Cache-Control", "max-age=600") }))
	in.expect("GET /", 200, "")
	if r := in.expect("GET /", 200, "", "Connection: Upgrade", "Upgrade: TLS/1.2"); !isHit(r) {
		t.Errorf("no hit: %v", r.Header)
	}
}

func TestInterimResponsesAndTrailers(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+allOfSite+inFrontOf(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/hints":
			w.WriteHeader(http.StatusEarlyHints)
		case "/refused":
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		case "/accepted":
			_, _ = io.Copy(io.Discard, r.Body)
		case "/trailer":
			w.Header().Set("Trailer", "Sum")
			_, _ = io.WriteString(w, "body")
			w.Header().Set("Sum", "7")
		}
	}))
	const expect = "Expect: 100-continue\r\nContent-Length: 4\r\n\r\nbody"
	for _, c := range []struct {
		request, text string
		count         int
	}{
		{"POST /hints HTTP/1.1\r\n\r\n", " 103 ", 1},
		{"POST /hints HTTP/1.0\r\n\r\n", " 103 ", 0},
		{"POST /refused HTTP/1.1\r\n" + expect, " 100 ", 0},
		{"POST /accepted HTTP/1.1\r\n" + expect, " 100 ", 1},
		{"GET /trailer HTTP/1.1\r\n\r\n", "0\r\nSum: 7\r\n\r\n", 1},
	} {
		if reply := converse(t, "tcp", in.proxy, c.request); reply == "" || strings.Count(reply, c.text) != c.count {
			t.Errorf("%q: got %q, want %q %d times", c.request, reply, c.text, c.count)
		}
	}
}

func TestCleartextHTTP2Origin(t *testing.T) {
	t.Parallel()
	origin := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = fmt.Fprintf(w, "%s %s %s", r.Proto, r.Header.Get("Te"), body)
		w.(http.Flusher).Flush()
		w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
	}))
	origin.Config.Protocols = new(http.Protocols)
	origin.Config.Protocols.SetUnencryptedHTTP2(true)
	origin.Start()
	t.Cleanup(origin.Close)
	in := start(t, "listen: { proxy: { address: '127.0.0.1:0', h2c: true } }\n"+embedded+allOfSite+
		"namespaces: { site: { loader: { http: { origin: '"+origin.URL+"', h2c: true } } } }")
	transport := &http.Transport{Protocols: origin.Config.Protocols}
	defer transport.CloseIdleConnections()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+in.proxy+"/Service/Call", io.MultiReader(strings.NewReader("call")))
	check(t, err)
	req.Header = http.Header{"Te": {"trailers"}, "Content-Type": {"application/grpc"}}
	resp, err := transport.RoundTrip(req)
	check(t, err)
	body, err := io.ReadAll(resp.Body)
	check(t, err)
	check(t, resp.Body.Close())
	if string(body) != "HTTP/2.0 trailers call" || resp.Trailer.Get("Grpc-Status") != "0" {
		t.Errorf("got %q with the trailers %v", body, resp.Trailer)
	}
}

func TestTrustedUnixSocket(t *testing.T) {
	t.Parallel()
	socket := filepath.Join(t.TempDir(), "s")
	in := start(t, "listen: { proxy: { address: 'unix:"+socket+"', trust-unix-socket: true, access-log: true } }\n"+embedded+allOfSite+
		inFrontOf(t, func(w http.ResponseWriter, r *http.Request) {
			_, _ = fmt.Fprint(w, r.Header["X-Forwarded-For"], r.Header["X-Forwarded-Proto"])
		}))
	reply := converse(t, "unix", socket, "GET / HTTP/1.1\r\nX-Forwarded-For: 192.0.2.1:5000\r\nX-Forwarded-Proto: https\r\n\r\n")
	if !strings.Contains(reply, "[192.0.2.1:5000] [https]") || !strings.Contains(in.log.String(), "=192.0.2.1 ") {
		t.Errorf("got %q", reply)
	}
}

func TestLogNamesPassHost(t *testing.T) {
	t.Parallel()
	site := inFrontOf(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/loop", "/moved":
			http.Redirect(w, r, "http://localhost/loop", http.StatusMovedPermanently)
		case "/cookie":
			w.Header().Set("Set-Cookie", "a=1; Domain=app.internal")
			w.WriteHeader(http.StatusSeeOther)
		case "/draft":
			w.WriteHeader(http.StatusBadGateway)
		case "/crash":
			panic(http.ErrAbortHandler)
		default:
			w.WriteHeader(http.StatusForbidden)
		}
	})
	for request, header := range map[string]string{"GET /loop": "Accept: */*", "POST /login": "Origin: http://localhost",
		"GET /bucket": "Authorization: AWS4-HMAC-SHA256 x", "POST /cookie": "Accept: */*", "MOVE /draft": "Destination: http://localhost/page"} {
		in := start(t, listeners+embedded+allOfSite+site)
		in.expect("POST /login", 403, "", "Host: localhost", "Origin: http://other.test")
		converse(t, "tcp", in.proxy, "GET /moved HTTP/1.1\r\n\r\n")
		converse(t, "tcp", in.proxy, "MOVE /draft HTTP/1.1\r\nDestination: http://other.test/page\r\n\r\n")
		converse(t, "tcp", in.proxy, "MOVE /crash HTTP/1.1\r\nDestination: http://localhost/page\r\n\r\n")
		early := strings.Contains(in.log.String(), "--pass-host")
		converse(t, "tcp", in.proxy, request+" HTTP/1.1\r\n"+header+"\r\n\r\n")
		if early || !strings.Contains(in.log.String(), "--pass-host") {
			t.Errorf("%s: the flag is not named, or too early (%t)", request, early)
		}
	}
}
