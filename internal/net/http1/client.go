// Package http1 sends simple HTTP/1.1 requests on the caller's goroutine. [http.Transport] passes each
// request through two more goroutines, which is a large part of the cost of a cache miss.
//
// The package leaves the hard cases to net/http, which parses every response, and sends the requests
// that [Prepare] declines. A connection is used again only if its response was read to the end, and
// nothing has followed that response.
package http1

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"
)

// Client is a pool of connections. Set all its exported fields before use. It is safe for concurrent use.
type Client struct {
	// Dial opens a connection, within a time limit of its own. A wrapper around the socket needs a
	// NetConn method, as tls.Conn has.
	Dial           func(ctx context.Context, network, address string) (net.Conn, error)
	MaxIdle        int
	IdleTimeout    time.Duration
	MaxHeaderBytes int64 // of a response
	// Heads is told while a connection waits for the head of a response. It may be nil.
	Heads interface {
		Begin(context.Context, net.Conn) (number uint64)
		End(conn net.Conn, number uint64)
	}

	mu       sync.Mutex
	idle     []*conn // guarded by mu; the most recently used is last
	dials    []*dial // guarded by mu; the oldest is first
	checking bool    // guarded by mu; checkIdle is scheduled
	draining bool    // guarded by mu; no request has begun since CloseIdleConnections
	yielding bool    // guarded by mu; see CloseNext
}

// Do sends r, and returns the response with its body unread. The end of ctx aborts both. Informational
// responses go to the Got1xxResponse hook of ctx. reused reports whether the last attempt had a pooled connection.
//
// A server may close an idle connection just as a request is sent. Do then repeats r once, on a new one.
func (c *Client) Do(ctx context.Context, r Request) (_ *http.Response, reused bool, _ error) {
	defer heads.Put(r.head)
	for mayReuse := true; ; mayReuse = false {
		conn, err := c.acquire(ctx, r.address, mayReuse)
		if err != nil {
			return nil, false, NotSent(err)
		}
		reused = conn.pooled
		resp, err := conn.roundTrip(ctx, r)
		if !reused || !errors.Is(err, errNoResponse) {
			return resp, reused, err
		}
	}
}
