package routes_test

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// withSecret gives the namespace of inFrontOf the header X-Key, whose secret is "first-key".
func withSecret(site string) string {
	return strings.Replace(site, "http: {", "secrets: { api: { value: first-key } }, http: { headers: { X-Key: '{{secret:api}}' },", 1)
}

// echoInSteps sends a secret whole and then in two parts. It waits for a byte from the client before each step.
func echoInSteps(secret string, client io.Reader, send func(string)) {
	for _, message := range []string{"<" + secret + ">", secret[:5], secret[5:]} {
		if _, err := io.ReadFull(client, make([]byte, 1)); err == nil {
			send(message)
		}
	}
}

// expectSteps is the client of echoInSteps. Nothing waits, so the start of a divided secret passes.
func expectSteps(t *testing.T, to io.Writer, from io.Reader) {
	t.Helper()
	for _, want := range []string{"<*********>", "first", "****"} {
		_, err := io.WriteString(to, ".")
		check(t, err)
		got := make([]byte, len(want))
		if _, err := io.ReadFull(from, got); err != nil || string(got) != want {
			t.Fatalf("got %q, %v; want %q", got, err, want)
		}
	}
}

func TestSecretIsMaskedAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+allOfSite+withSecret(inFrontOf(t, func(w http.ResponseWriter, r *http.Request) {
		conn, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer func() { _ = conn.Close() }()
		send, key := func(text string) { _, _ = io.WriteString(conn, text) }, r.Header.Get("X-Key")
		send("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nX-Echo: " + key + r.Header.Get("Sec-Websocket-Extensions") + "\r\n\r\n")
		echoInSteps(key, buffered, send)
	})))
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", in.proxy)
	check(t, err)
	defer func() { _ = conn.Close() }()
	check(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	_, err = io.WriteString(conn, "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Extensions: permessage-deflate\r\n\r\n")
	check(t, err)
	from := bufio.NewReader(conn)
	resp, err := http.ReadResponse(from, nil)
	check(t, err)
	check(t, resp.Body.Close())
	if resp.StatusCode != http.StatusSwitchingProtocols || resp.Header.Get("X-Echo") != "{{secret:api}}" {
		t.Fatalf("got %d %v", resp.StatusCode, resp.Header)
	}
	expectSteps(t, conn, from)
}

func TestSecretIsMaskedInGRPC(t *testing.T) {
	t.Parallel()
	origin := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		send := func(text string) {
			_, _ = io.WriteString(w, text)
			w.(http.Flusher).Flush()
		}
		w.Header().Set("Content-Type", "application/grpc")
		send("")
		echoInSteps(r.Header.Get("X-Key"), r.Body, send)
		w.Header().Set(http.TrailerPrefix+"Grpc-Message", r.Header.Get("X-Key")+r.Header.Get("Grpc-Accept-Encoding"))
	}))
	origin.Config.Protocols = new(http.Protocols)
	origin.Config.Protocols.SetUnencryptedHTTP2(true)
	origin.Start()
	t.Cleanup(origin.Close)
	in := start(t, "listen: { proxy: { address: '127.0.0.1:0', h2c: true } }\n"+embedded+allOfSite+
		withSecret("namespaces: { site: { loader: { http: { origin: '"+origin.URL+"', h2c: true } } } }"))
	client := &http.Client{Transport: &http.Transport{Protocols: origin.Config.Protocols}, Timeout: time.Minute}
	defer client.CloseIdleConnections()
	body, to := io.Pipe()
	defer func() { _ = to.Close() }()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+in.proxy+"/Service/Call", body)
	check(t, err)
	req.Header = http.Header{"Te": {"trailers"}, "Content-Type": {"application/grpc"}, "Grpc-Accept-Encoding": {"gzip"}}
	resp, err := client.Do(req)
	check(t, err)
	defer func() { _ = resp.Body.Close() }()
	expectSteps(t, to, resp.Body)
	check(t, to.Close())
	if rest, err := io.ReadAll(resp.Body); err != nil || len(rest) > 0 || resp.Trailer.Get("Grpc-Message") != "{{secret:api}}" {
		t.Errorf("got %q, %v with the trailers %v", rest, err, resp.Trailer)
	}
}
