package http1

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/internal/net/rawsocket"
)

// bufferSize lets one read fetch a typical API response with its headers.
const bufferSize = 8 << 10

var errNoResponse = errors.New("the connection was closed before a response")

// conn belongs either to the pool or to one request.
type conn struct {
	client   *Client
	address  string
	socket   net.Conn
	limited  io.LimitedReader // reads socket, and bounds the head of a response
	in       *bufio.Reader    // reads limited
	readable func() bool
	abort    func() // close, bound once instead of for each request

	pooled    bool // it was not opened for its current request
	idleSince time.Time
}

func newConn(client *Client, address string, socket net.Conn) *conn {
	address = strings.Clone(address) // as a part of a request's text, it would keep all of that in memory
	c := &conn{client: client, address: address, socket: socket, limited: io.LimitedReader{R: socket}, readable: rawsocket.ReadableFunc(socket)}
	c.in = bufio.NewReaderSize(&c.limited, bufferSize)
	c.abort = c.close
	return c
}

// hasInput reports whether the server has closed an idle connection, or has sent something that the
// next request would take for its response.
func (c *conn) hasInput() bool { return c.in.Buffered() > 0 || c.readable() }

func (c *conn) close() { _ = c.socket.Close() } // fails only if it is closed already

// roundTrip passes the connection on to the response's body, or releases or closes it.
func (c *conn) roundTrip(ctx context.Context, r Request) (*http.Response, error) {
	b := &body{ctx: ctx, conn: c}
	b.watch.Follow(ctx, c.abort)
	resp, err := c.exchange(ctx, r)
	if err != nil {
		b.end(false)
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	b.source, b.keepAlive = resp.Body, !resp.Close && resp.StatusCode >= http.StatusOK
	if resp.Body == http.NoBody {
		b.end(true)
		return resp, nil
	}
	b.buffered = resp.ContentLength >= 0 && resp.ContentLength <= int64(c.in.Buffered())
	resp.Body = b
	return resp, nil
}

// exchange writes r, and reads up to the body of the final response.
func (c *conn) exchange(ctx context.Context, r Request) (*http.Response, error) {
	if watcher := c.client.Heads; watcher != nil {
		number := watcher.Begin(ctx, c.socket)
		defer watcher.End(c.socket, number)
	}
	limit, trace := c.client.MaxHeaderBytes, httptrace.ContextClientTrace(ctx)
	c.limited.N = limit
	_, err := c.socket.Write(*r.head)
	if err == nil {
		_, err = c.in.Peek(1)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoResponse, err)
	}
	for {
		resp, err := http.ReadResponse(c.in, r.source)
		switch {
		case err != nil && c.limited.N <= 0:
			return nil, fmt.Errorf("the response's headers exceed %d bytes", limit)
		case err != nil:
			return nil, fmt.Errorf("read the response: %w", err)
		case resp.StatusCode/100 != 1 || resp.StatusCode == http.StatusSwitchingProtocols:
			c.limited.N = math.MaxInt64
			return resp, nil
		case trace != nil && trace.Got1xxResponse != nil:
			if err := trace.Got1xxResponse(resp.StatusCode, textproto.MIMEHeader(resp.Header)); err != nil {
				return nil, err
			}
			c.limited.N = limit
		}
	}
}

// body owns a connection until its response ends. Close may interrupt Read.
type body struct {
	ctx       context.Context
	conn      *conn
	watch     lazyctx.Context // closes conn when ctx ends
	source    io.Reader       // never closed, because that would read the rest
	keepAlive bool
	buffered  bool
	err       error // of the last Read
	ended     atomic.Bool
}

// IsBuffered reports whether the body of a response is from this package, and has arrived in full.
// Reading it then neither blocks nor fails.
func IsBuffered(r io.Reader) bool {
	b, ok := r.(*body)
	return ok && b.buffered
}

func (b *body) Read(p []byte) (n int, _ error) {
	if b.ended.Load() {
		return 0, cmp.Or(b.err, http.ErrBodyReadAfterClose)
	}
	n, b.err = b.source.Read(p)
	if b.err == io.EOF {
		b.end(true)
	} else if b.err != nil {
		b.err = cmp.Or(context.Cause(b.ctx), b.err)
		b.end(false)
	}
	return n, b.err
}

func (b *body) Close() error {
	b.end(false)
	return nil
}

// end gives up the connection. Only the first call counts, because another request may have it afterwards.
func (b *body) end(complete bool) {
	if b.ended.Swap(true) {
		return
	}
	isOpen := b.watch.Cancel(nil)
	if isOpen && complete && b.keepAlive {
		b.conn.client.release(b.conn)
	} else {
		b.conn.close()
	}
}
