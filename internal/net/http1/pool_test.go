package http1

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"
	"weak"
)

// delayDials makes each later dial of c take five seconds.
func delayDials(o *origin, c *Client) {
	c.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		select {
		case <-time.After(5 * time.Second):
			return o.dial(ctx, network, address)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func TestConnectionServesOneAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, c := newOrigin(t, "")
		body := begin(t.Context(), t, c, "/ok")
		delayDials(o, c)
		time.AfterFunc(time.Second, func() { finish(t, body) })
		for _, host := range []string{"other.test", "origin.test:81"} { // one waits when that connection is released, and one finds it idle
			resp, reused, err := c.Do(t.Context(), request(t, http.MethodGet, host, "/ok"))
			if err != nil || reused {
				t.Fatalf("%s: reused = %v, error = %v, want a new connection", host, reused, err)
			}
			finish(t, resp.Body)
		}
		o.want(t, 3, int32(c.MaxIdle))
	})
}

func TestRequestTakesTheFirstFreeConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, c := newOrigin(t, "")
		body, start := begin(t.Context(), t, c, "/ok"), time.Now()
		delayDials(o, c)
		time.AfterFunc(time.Second, func() { finish(t, body) })
		wantOK(t, c)
		if waited := time.Since(start); waited != time.Second {
			t.Errorf("the request waited for %v, want 1s", waited)
		}
		time.Sleep(c.IdleTimeout - checkInterval)
		o.want(t, 2, 2)
		time.Sleep(checkInterval)
		o.want(t, 2, 1)
		time.Sleep(4 * time.Second)
		o.want(t, 2, 0)
	})
}

func TestCloseIdleConnectionsLeavesNothingBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, c := newOrigin(t, "")
		running := begin(t.Context(), t, c, "/ok")
		wantOK(t, c)
		delayDials(o, c)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := fetch(ctx, c, request(t, http.MethodGet, "other.test", "/ok")); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("error = %v, want the deadline", err)
		}
		c.CloseIdleConnections()
		o.want(t, 2, 1)
		finish(t, running)
		time.Sleep(10 * time.Second)
		o.want(t, 2, 0)
	})
}

// idleSocket returns a client with one idle TCP connection, on which the server has then sent a 408.
func idleSocket(t *testing.T) *Client {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	socket, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	if _, err := io.WriteString(server, ".HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := socket.Read(make([]byte, 1)); err != nil { // the dot shows that the segment has arrived
		t.Fatal(err)
	}
	_, c := newOrigin(t, "")
	c.release(newConn(c, "origin.test:80", wrapper{socket}))
	return c
}

type wrapper struct{ net.Conn }

func (w wrapper) NetConn() net.Conn { return w.Conn }

func TestInputOnAnIdleConnectionIsNoResponse(t *testing.T) { wantOK(t, idleSocket(t)) }

func TestCheckClosesAConnectionWithInput(t *testing.T) {
	c := idleSocket(t)
	c.checkIdle()
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.idle) != 0 {
		t.Error("the connection is still in the pool")
	}
}

func TestIdleConnectionDoesNotKeepTheTextOfItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, c := newOrigin(t, complete)
		text := make([]byte, 1<<20)
		host, kept := unsafe.String(&text[0], copy(text, "origin.test:8080")), weak.Make(&text[0])
		if _, err := fetch(t.Context(), c, request(t, http.MethodGet, host, "/ok")); err != nil {
			t.Fatal(err)
		}
		o.want(t, 1, 1)
		runtime.GC()
		if kept.Value() != nil {
			t.Error("the request's text is still in memory")
		}
	})
}
