package http1

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const (
	okHead   = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n"
	complete = okHead + "ok"
	hangUp   = "\x00" // at the end of a response, it makes the origin close the connection
)

// origin answers each path with fixed bytes.
type origin struct {
	responses             map[string]string
	dials, open, requests atomic.Int32
}

func newOrigin(t *testing.T, response string) (*origin, *Client) {
	o := &origin{responses: map[string]string{"/ok": complete, "/test": response}}
	c := &Client{Dial: o.dial, MaxIdle: 2, IdleTimeout: 30 * time.Second, MaxHeaderBytes: 16 << 10}
	t.Cleanup(c.CloseIdleConnections)
	return o, c
}

func (o *origin) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	o.dials.Add(1)
	o.open.Add(1)
	go o.serve(server)
	return client, nil
}

func (o *origin) serve(socket net.Conn) {
	defer o.open.Add(-1)
	defer func() { _ = socket.Close() }()
	for in := bufio.NewReader(socket); ; {
		r, err := http.ReadRequest(in)
		if err != nil {
			return
		}
		o.requests.Add(1)
		response, last := strings.CutSuffix(o.responses[r.URL.Path], hangUp)
		if _, err := io.WriteString(socket, response); err != nil || last {
			return
		}
	}
}

func (o *origin) want(t *testing.T, dials, open int32) {
	t.Helper()
	synctest.Wait()
	if o.dials.Load() != dials || o.open.Load() != open {
		t.Errorf("%d dials and %d open connections, want %d and %d", o.dials.Load(), o.open.Load(), dials, open)
	}
}

func request(t *testing.T, method, host, path string) Request {
	t.Helper()
	r, ok := Prepare(&http.Request{Method: method, URL: &url.URL{Scheme: "http", Host: host, Path: path}, Header: http.Header{"User-Agent": {"test"}}})
	if !ok {
		t.Fatal("the request was declined")
	}
	return r
}

func get(t *testing.T, path string) Request { return request(t, http.MethodGet, "origin.test", path) }

// fetch returns the status, the body and the trailer Sum.
func fetch(ctx context.Context, c *Client, r Request) (string, error) {
	resp, _, err := c.Do(ctx, r)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	return fmt.Sprintf("%d %s%s", resp.StatusCode, body, resp.Trailer.Get("Sum")), err
}

func wantOK(t *testing.T, c *Client) {
	t.Helper()
	if got, err := fetch(t.Context(), c, get(t, "/ok")); got != "200 ok" || err != nil {
		t.Errorf("response = %q, %v, want 200 ok", got, err)
	}
}

// begin returns an unread body.
func begin(ctx context.Context, t *testing.T, c *Client, path string) io.ReadCloser {
	t.Helper()
	resp, _, err := c.Do(ctx, get(t, path))
	if err != nil {
		t.Fatal(err)
	}
	return resp.Body
}

func finish(t *testing.T, body io.Reader) {
	t.Helper()
	if _, err := io.ReadAll(body); err != nil {
		t.Error(err)
	}
}

func TestNextRequestGetsItsOwnResponse(t *testing.T) {
	const chunked, hints = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n", "HTTP/1.1 103 Early Hints\r\n\r\n"
	for name, test := range map[string]struct {
		method, response, want string
		dials                  int32
	}{
		"length":            {"GET", complete, "200 ok <nil>", 1},
		"long body":         {"GET", "HTTP/1.1 200 OK\r\nContent-Length: 50001\r\n\r\n" + strings.Repeat("a", 50000) + "z", "az <nil>", 1},
		"trailer":           {"GET", chunked + "0\r\nSum: 7\r\n\r\n", "200 ok7 <nil>", 1},
		"HEAD":              {"HEAD", okHead, "200  <nil>", 1},
		"304":               {"GET", "HTTP/1.1 304 Not Modified\r\nContent-Length: 2\r\n\r\n", "304  <nil>", 1},
		"informational":     {"GET", hints + complete, "200 ok <nil>", 1},
		"until close":       {"GET", "HTTP/1.0 200 OK\r\n\r\nok" + hangUp, "200 ok <nil>", 2},
		"announced close":   {"GET", "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n", "204  <nil>", 2},
		"unannounced close": {"GET", complete + hangUp, "200 ok <nil>", 2},
		"unasked upgrade":   {"GET", "HTTP/1.1 101 Switching Protocols\r\n\r\n", "101  <nil>", 2},
		"HEAD with a body":  {"HEAD", complete, "200  <nil>", 2},
		"second response":   {"GET", complete + okHead + "no", "200 ok <nil>", 2},
		"truncated":         {"GET", okHead + "o" + hangUp, "unexpected EOF", 2},
		"bad chunk":         {"GET", chunked + "x\r\n", "invalid byte in chunk length", 2},
		"not HTTP":          {"GET", "hello\r\n", "malformed HTTP response", 2},
		"long head":         {"GET", "HTTP/1.1 200 OK\r\nA: " + strings.Repeat("a", 20000), "exceed 16384 bytes", 2},
		"endless hints":     {"GET", strings.Repeat(hints, 1000), "exceed 16384 bytes", 2},
		"nothing":           {"GET", hangUp, "closed before a response", 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o, c := newOrigin(t, test.response)
				if got := fmt.Sprintln(fetch(t.Context(), c, request(t, test.method, "origin.test", "/test"))); !strings.Contains(got, test.want) {
					t.Errorf("outcome = %.200q, want %q", got, test.want)
				}
				wantOK(t, c)
				o.want(t, test.dials, 1)
			})
		})
	}
}

func TestInformationalResponsesReachTheHook(t *testing.T) {
	_, c := newOrigin(t, "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"+complete)
	var hint string
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{Got1xxResponse: func(status int, h textproto.MIMEHeader) error {
		hint = fmt.Sprint(status, h["Link"])
		return nil
	}})
	if got, err := fetch(ctx, c, get(t, "/test")); got != "200 ok" || err != nil || hint != "103 [</a>]" {
		t.Errorf("response = %q, %v after %q", got, err, hint)
	}
}

// A request that makes the origin drop its connection must not be tried on all the others.
func TestRequestIsRepeatedOnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, c := newOrigin(t, hangUp)
		first := begin(t.Context(), t, c, "/ok")
		wantOK(t, c)
		finish(t, first)
		o.requests.Store(0)
		if _, err := fetch(t.Context(), c, get(t, "/test")); !errors.Is(err, errNoResponse) || o.requests.Load() != 2 {
			t.Errorf("error = %v after %d requests, want no response after 2", err, o.requests.Load())
		}
		o.want(t, 3, 1)
	})
}

func TestContextEndsARequest(t *testing.T) {
	for _, response := range []string{"", "HTTP/1.1 200", okHead + "o"} {
		synctest.Test(t, func(t *testing.T) {
			o, c := newOrigin(t, response)
			wantOK(t, c)
			cause := errors.New("too slow")
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, cause)
			defer cancel()
			if _, err := fetch(ctx, c, get(t, "/test")); !errors.Is(err, cause) {
				t.Errorf("after %q: error = %v, want the context's cause", response, err)
			}
			o.want(t, 1, 0)
		})
	}
}

func TestUnfinishedBodyClosesItsConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, c := newOrigin(t, okHead)
		body := begin(t.Context(), t, c, "/test")
		if IsBuffered(body) {
			t.Error("the body counts as buffered before it has arrived")
		}
		go func() {
			if _, err := io.ReadAll(body); err == nil {
				t.Error("the interrupted read succeeded")
			}
		}()
		synctest.Wait()
		_ = body.Close()
		o.want(t, 1, 0)
	})
}

func TestFinishedRequestLeavesItsConnectionAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, c := newOrigin(t, "")
		ctx, cancel := context.WithCancel(t.Context())
		body := begin(ctx, t, c, "/ok")
		if !IsBuffered(body) {
			t.Error("the body has arrived, but does not count as buffered")
		}
		finish(t, body)
		cancel()
		_ = body.Close()
		o.want(t, 1, 1)
	})
}
