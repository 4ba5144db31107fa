package routes_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// certificate writes net/http's test certificate to files. It returns a listener's tls setting, and
// what a client needs to trust it.
func certificate(t *testing.T) (setting string, trust *tls.Config) {
	server := httptest.NewTLSServer(nil)
	server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	check(t, err)
	write := func(kind string, der []byte) string {
		return servicetest.WriteFile(t, t.TempDir(), "file.pem", string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
	}
	trust = &tls.Config{RootCAs: x509.NewCertPool()}
	trust.RootCAs.AddCert(server.Certificate())
	return fmt.Sprintf("tls: { cert-file: %q, key-file: %q }", write("CERTIFICATE", server.Certificate().Raw), write("PRIVATE KEY", key)), trust
}

// streamingOrigin answers each line that it receives at once: in an event stream, or after an upgrade.
func streamingOrigin(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	switch r.URL.Path {
	case "/socket":
		if conn, buffered, err := control.Hijack(); err == nil {
			_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
			_, _ = io.Copy(conn, buffered)
			_ = conn.Close()
		}
	case "/events":
		w.Header().Set("Content-Type", "text/event-stream")
		_ = control.EnableFullDuplex()
		for lines := bufio.NewScanner(r.Body); control.Flush() == nil && lines.Scan(); {
			_, _ = io.WriteString(w, lines.Text()+"\n")
		}
	default:
		size, _ := io.Copy(io.Discard, r.Body)
		_, _ = fmt.Fprint(w, r.Header.Get("X-Forwarded-Proto"), " ", size)
	}
}

func TestStreamsOnEveryProtocol(t *testing.T) {
	t.Parallel()
	encrypted, trust := certificate(t)
	for _, c := range []struct {
		name, scheme, setting string
		enable                func(*http.Protocols, bool)
		major                 int
	}{
		{"HTTP/1.1", "http", "", (*http.Protocols).SetHTTP1, 1},
		{"HTTP/1.1 over TLS", "https", encrypted, (*http.Protocols).SetHTTP1, 1},
		{"HTTP/2", "https", encrypted, (*http.Protocols).SetHTTP2, 2},
		{"h2c", "http", "h2c: true", (*http.Protocols).SetUnencryptedHTTP2, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			in := start(t, "listen: { proxy: { address: '127.0.0.1:0', "+c.setting+" } }\nshutdown: { timeout: 100ms }\n"+embedded+
				"limits: { max-value-bytes: 1KiB, max-batch-bytes: 1KiB }\nroutes: [{ path: /, namespace: site }]\n"+inFrontOf(t, streamingOrigin))
			transport := &http.Transport{TLSClientConfig: trust.Clone(), Protocols: new(http.Protocols)}
			c.enable(transport.Protocols, true)
			defer transport.CloseIdleConnections()
			send := func(method, path string, body io.Reader, header http.Header) *http.Response {
				request, err := http.NewRequestWithContext(t.Context(), method, c.scheme+"://"+in.proxy+path, body)
				check(t, err)
				request.Header = header
				response, err := transport.RoundTrip(request)
				check(t, err)
				t.Cleanup(func() { _ = response.Body.Close() })
				return response
			}

			for _, header := range []http.Header{{}, {"Expect": {"100-continue"}}} { // the second leaves the fast loop
				response := send("POST", "/upload", strings.NewReader(strings.Repeat("x", 1<<20)), header)
				if body, _ := io.ReadAll(response.Body); string(body) != c.scheme+" 1048576" || response.ProtoMajor != c.major {
					t.Errorf("upload with %v: %s %s %s", header, response.Proto, response.Status, body)
				}
				transport.CloseIdleConnections()
			}

			upload, feed := io.Pipe()
			defer func() { _ = feed.Close() }()
			go func() { _, _ = io.WriteString(feed, "first\n") }()
			events := bufio.NewReader(send("POST", "/events", upload, http.Header{}).Body)
			expectLine(t, events, "first\n")
			streams := []*bufio.Reader{events}
			expectEcho(t, feed, events)
			if c.major == 1 {
				socket, ok := send("GET", "/socket", nil, http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}).Body.(io.ReadWriter)
				if !ok {
					t.Fatal("the connection was not upgraded")
				}
				streams = append(streams, bufio.NewReader(socket))
				expectEcho(t, socket, streams[1])
			}

			in.stop() // must not wait for the streams beyond shutdown.timeout
			_ = feed.Close()
			for _, stream := range streams {
				if _, err := stream.ReadByte(); err == nil {
					t.Error("a stream continues after the shutdown")
				}
			}
		})
	}
}

func expectEcho(t *testing.T, to io.Writer, from *bufio.Reader) {
	t.Helper()
	_, err := io.WriteString(to, "ping\n")
	check(t, err)
	expectLine(t, from, "ping\n")
}

func expectLine(t *testing.T, from *bufio.Reader, want string) {
	t.Helper()
	if line, err := from.ReadString('\n'); line != want {
		t.Fatalf("got %q, %v; want %q", line, err, want)
	}
}
