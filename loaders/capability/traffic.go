package capability

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"

	"github.com/cocache/cocache/internal/net/rawsocket"
)

// traffic counts the bytes on a Fetcher's connections, including headers and TLS.
type traffic struct{ sent, received atomic.Uint64 }

// count returns a dialFunc whose connections add to t, and pass their errors through filter.
func (t *traffic) count(dial dialFunc, filter *addressFilter) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &countedConn{Conn: conn, direct: rawsocket.Direct(conn), traffic: t, filter: filter}, nil
	}
}

type countedConn struct {
	net.Conn
	direct  io.ReadWriter // of Conn
	traffic *traffic
	filter  *addressFilter
	head    pendingHead
}

// NetConn serves rawsocket.ReadableFunc.
func (c *countedConn) NetConn() net.Conn { return c.Conn }

// CloseWrite lets an upgraded connection pass on the end of its client's data.
func (c *countedConn) CloseWrite() error { return closeWrite(c.Conn) }

func closeWrite(conn any) error {
	if half, ok := conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

func (c *countedConn) Read(b []byte) (int, error) {
	if err := c.head.awaitTurn(); err != nil {
		return 0, err
	}
	n, err := c.direct.Read(b)
	c.head.add(n)
	c.traffic.received.Add(uint64(n))
	return n, c.filter.socketError(err)
}

func (c *countedConn) Write(b []byte) (int, error) {
	n, err := c.direct.Write(b)
	c.traffic.sent.Add(uint64(n))
	return n, c.filter.socketError(err)
}

// Traffic returns the bytes that f has exchanged with origins and its proxy. f may be nil.
func (f *Fetcher) Traffic() (sent, received uint64) {
	if f == nil || f.pool == nil {
		return 0, 0
	}
	sent, received = f.tokenClient.Traffic()
	redirectedSent, redirectedReceived := f.redirectClient.Traffic()
	return sent + redirectedSent + f.pool.traffic.sent.Load(), received + redirectedReceived + f.pool.traffic.received.Load()
}
