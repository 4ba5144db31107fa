package capability

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// fakeOrigin is a server on an in-memory network, for tests with a fake clock.
type fakeOrigin struct {
	url      string
	fetcher  *Fetcher
	accepted chan net.Conn
	close    sync.Once
	dials    atomic.Int32
	dropped  atomic.Int32 // connections up to this number discard what the client writes
}

type lossyConn struct {
	net.Conn
	dropped func() bool
}

func (c lossyConn) Write(p []byte) (int, error) {
	if c.dropped() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (o *fakeOrigin) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8443} }

func (o *fakeOrigin) Close() error {
	o.close.Do(func() { close(o.accepted) })
	return nil
}

func (o *fakeOrigin) Accept() (net.Conn, error) {
	if conn, ok := <-o.accepted; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (o *fakeOrigin) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	n := o.dials.Add(1)
	o.accepted <- server
	return lossyConn{client, func() bool { return n <= o.dropped.Load() }}, nil
}

func withFakeOrigin(t *testing.T, version int, test func(*testing.T, *fakeOrigin)) {
	t.Run(fmt.Sprint("HTTP", version), func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			o := &fakeOrigin{accepted: make(chan net.Conn)}
			srv := &httptest.Server{Listener: o, EnableHTTP2: true, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				time.Sleep(50 * time.Millisecond)
				echo(w, r)
			})}}
			var c FetchConfig
			if version == 2 {
				srv.StartTLS()
				c.TLS.CAFile = caFile(t, srv)
			} else {
				srv.Start()
			}
			defer srv.Close()
			o.url, o.fetcher = srv.URL, localFetcher(t, c, srv)
			o.fetcher.pool.dial = o.dial
			test(t, o)
			time.Sleep(2 * idleTimeout)
		})
	})
}

// burst runs n concurrent loads, each with one redirect, and returns how many failed.
func (o *fakeOrigin) burst(n int, method string, timeout time.Duration) int32 {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var failed atomic.Int32
	var loads sync.WaitGroup
	for range n {
		loads.Go(func() {
			if _, err := o.fetcher.Begin().Do(ctx, FetchRequest{Method: method, URL: o.url + "/redirect", Header: http.Header{"To": {"/"}}}); err != nil {
				failed.Add(1)
			}
		})
	}
	loads.Wait()
	synctest.Wait()
	return failed.Load()
}

func (o *fakeOrigin) expect(t *testing.T, n int, method string, wantDials int32) {
	t.Helper()
	before := o.dials.Load()
	if failed := o.burst(n, method, 101*time.Millisecond); failed != 0 || o.dials.Load()-before != wantDials {
		t.Fatalf("%d of %d loads failed with %d new connections, want none with %d", failed, n, o.dials.Load()-before, wantDials)
	}
}

func TestPoolKeepsConnectionsOfABurst(t *testing.T) {
	withFakeOrigin(t, 1, func(t *testing.T, o *fakeOrigin) {
		for _, method := range []string{"GET", "POST"} {
			o.expect(t, 300, method, 300)
			o.expect(t, 300, method, 0)
		}
	})
}

func TestPoolRecoversAfterOneTimeout(t *testing.T) {
	for version, conns := range map[int]int32{1: 50, 2: 1} {
		withFakeOrigin(t, version, func(t *testing.T, o *fakeOrigin) {
			o.expect(t, int(conns), "GET", conns)
			o.dropped.Store(conns)
			if o.burst(1, "GET", 2*time.Second) != 1 {
				t.Fatal("a request on a dead connection succeeded")
			}
			o.expect(t, int(conns), "GET", conns)

			if version == 1 { // a second timeout within resetInterval costs only its own connection
				o.burst(1, "GET", time.Millisecond)
				o.expect(t, int(conns), "GET", 1)
			}
		})
	}
}

func TestPoolPingsIdleConnections(t *testing.T) {
	withFakeOrigin(t, 2, func(t *testing.T, o *fakeOrigin) {
		o.expect(t, 1, "GET", 1)
		o.dropped.Store(1)
		time.Sleep(2*pingTimeout + time.Second)
		o.expect(t, 1, "GET", 1)
	})
}

// A ping would be lost while the connection drops writes, and the second call would need a new one.
func TestPoolSendsNoPingsToGRPCServers(t *testing.T) {
	withFakeOrigin(t, 2, func(t *testing.T, o *fakeOrigin) {
		for range 2 {
			call := FetchRequest{Method: "POST", URL: o.url, Header: http.Header{"Content-Type": {"application/grpc+proto"}}}
			if _, err := o.fetcher.Begin().Do(t.Context(), call); err != nil || o.dials.Load() != 1 {
				t.Fatalf("%d connections, want 1; error: %v", o.dials.Load(), err)
			}
			synctest.Wait()
			o.dropped.Store(1)
			time.Sleep(2*pingTimeout + time.Second)
			o.dropped.Store(0)
		}
	})
}

func TestPoolReplacesOldConnections(t *testing.T) {
	for version := 1; version <= 2; version++ {
		withFakeOrigin(t, version, func(t *testing.T, o *fakeOrigin) {
			for _, dials := range []int32{1, 0, 0, 1} {
				o.expect(t, 1, "GET", dials)
				time.Sleep(maxPoolAge / 3)
			}
		})
	}
}

func TestPoolAvoidsKeepAliveRaceForPOST(t *testing.T) {
	for version, dials := range map[int]int32{1: 1, 2: 0} {
		withFakeOrigin(t, version, func(t *testing.T, o *fakeOrigin) {
			o.burst(1, "POST", time.Second)
			time.Sleep(time.Second)
			o.expect(t, 1, "POST", dials)
		})
	}
}
