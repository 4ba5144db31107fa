package listen

import (
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/net/sendfile"
)

// progress is how many bytes of a body or an answer have to move while a client is
// waited for: some 4 KiB a second.
const progress = 256 << 10

// The kernel wakes a blocked write only when much of its buffer is free, which takes a slow client
// minutes. A write is therefore tried again triesPerTransfer times in the time for progress. A
// client gets half as long again, because it acknowledges what it has read in lumps.
const (
	triesPerTransfer = 8
	maxStalls        = triesPerTransfer * 3 / 2
)

// duplex is what both TCP and unix connections are.
type duplex interface {
	net.Conn
	CloseWrite() error
}

// conn is a connection of a Listener.
type conn struct {
	duplex
	direct   io.ReadWriter // of duplex
	crowd    *crowd
	patience patience
	claims   atomic.Int32
	freeAt   atomic.Int64 // from when it may lose its place while it has no claims, by crowd.clock; 0: never
	leaving  atomic.Bool  // so claims do not count
	isTLS    bool
	owned    atomic.Bool  // the server has set a deadline for writing
	armed    atomic.Int64 // our own one, by crowd.clock; 0: none
	stalls   atomic.Int32 // deadlines that have passed since the client last took progress bytes
	moved    atomic.Int64 // bytes written since the first of those
	acked    atomic.Int64 // Acknowledged at the first of those
	ended    atomic.Bool  // nothing more comes
	closing  atomic.Bool
	reading  atomic.Bool // a read of the socket is in progress
	writing  atomic.Bool // likewise, a write
	arrival  arrival

	streams    atomic.Int32 // HTTP/2 requests that have begun since the last write
	concurrent atomic.Int32 // requests that may still cause yields
	yields     atomic.Int64 // writes that may still yield to other streams, if it is positive
}

const (
	// yieldsPerStream bounds what yielding costs a response, because each yield can wait for a busy loader.
	yieldsPerStream = 4
	// concurrentStreams is for how many requests a client counts as one that sends several at a time.
	concurrentStreams = 64
)

// beginStream allows yields if the client has lately sent a request without waiting for the previous one's response.
func (c *conn) beginStream() {
	if c.streams.Add(1) > 1 {
		c.concurrent.Store(concurrentStreams)
	}
	if c.concurrent.Load() > 0 {
		c.concurrent.Add(-1)
		c.yields.Store(yieldsPerStream)
	}
}

// Read hands on nothing that comes after Close: nobody could answer it.
func (c *conn) Read(b []byte) (int, error) {
	if c.admitArrival() != nil {
		_ = c.Close() // or the server would blame the client for the incomplete head
		return 0, net.ErrClosed
	}
	c.reading.Store(true)
	n, err := c.direct.Read(b)
	c.countArrival(n)
	c.reading.Store(false)
	c.pauseArrival(n)
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		c.ended.Store(true)
	}
	if c.closing.Load() {
		return 0, net.ErrClosed
	}
	return n, err
}

// Write fails when the client takes next to nothing for a while, unless the server has
// set a deadline itself.
func (c *conn) Write(b []byte) (written int, err error) {
	c.streams.Store(0)
	if c.yields.Load() > 0 {
		c.yields.Add(-1)
		// net/http sends each frame at once unless others are waiting. This lets the other streams add theirs.
		defer runtime.Gosched()
	}
	c.writing.Store(true)
	defer c.writing.Store(false)
	if c.owned.Load() {
		return c.direct.Write(b)
	}
	for {
		if err := c.arm(); err != nil {
			return written, err
		}
		n, err := c.direct.Write(b[written:])
		written += n
		if !c.retries(int64(n), err) {
			return written, err
		}
	}
}

// WriteBuffers is Write for several buffers in one system call. It consumes them.
func (c *conn) WriteBuffers(buffers *net.Buffers) (written int64, err error) {
	c.writing.Store(true)
	defer c.writing.Store(false)
	if c.owned.Load() {
		return buffers.WriteTo(c.duplex)
	}
	for {
		if err := c.arm(); err != nil {
			return written, err
		}
		n, err := buffers.WriteTo(c.duplex)
		written += n
		if !c.retries(n, err) {
			return written, err
		}
	}
}

// SendFile implements [sendfile.Sender], and waits for the client as Write does.
func (c *conn) SendFile(file *os.File, n int64) (written int64, err error) {
	c.writing.Store(true)
	defer c.writing.Store(false)
	if c.owned.Load() {
		return sendfile.ToSocket(c.duplex, file, n)
	}
	for {
		if err := c.arm(); err != nil {
			return written, err
		}
		sent, err := sendfile.ToSocket(c.duplex, file, n-written)
		written += sent
		if !c.retries(sent, err) {
			return written, err
		}
	}
}

// retries counts the n bytes of a write, and reports whether that was blocked and may go on.
// It counts across writes, because a stream consists of small ones. The client's acknowledgments count too, because
// after LimitBuffering the kernel takes nothing until megabytes have drained.
func (c *conn) retries(n int64, err error) bool {
	isBlocked := errors.Is(err, os.ErrDeadlineExceeded) && !c.owned.Load()
	if c.stalls.Load() > 0 && (c.moved.Add(n) >= progress || isBlocked && c.Acknowledged()-c.acked.Load() >= progress) {
		c.stalls.Store(0)
		c.moved.Store(0)
	}
	if !isBlocked {
		return false
	}
	if c.stalls.Load() == 0 {
		c.acked.Store(c.Acknowledged())
	}
	return c.stalls.Add(1) <= maxStalls
}

// arm sets the deadline for a write. One of which half is left will do: that saves
// most writes the call.
func (c *conn) arm() error {
	wait := c.patience.transfer / triesPerTransfer
	if c.armed.Load() > c.crowd.clock(wait/2) {
		return nil
	}
	c.armed.Store(c.crowd.clock(wait))
	return c.duplex.SetWriteDeadline(time.Now().Add(wait))
}

// SetWriteDeadline is that of net.Conn, but that without one Write has its own.
func (c *conn) SetWriteDeadline(t time.Time) error {
	if t.IsZero() && !c.owned.Load() {
		return nil
	}
	c.owned.Store(!t.IsZero())
	c.armed.Store(0)
	return c.duplex.SetWriteDeadline(t)
}

func (c *conn) SetReadDeadline(t time.Time) error {
	if c.closing.Load() {
		return net.ErrClosed // the farewell has its own
	}
	return c.duplex.SetReadDeadline(t)
}

func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// Close ends the connection as seen from here at once, and in fact when the client has
// read that: what it sends meanwhile would otherwise be answered with a reset, which can
// take from it what it has not read yet.
func (c *conn) Close() error {
	if c.closing.Swap(true) {
		return net.ErrClosed
	}
	c.arrival.end()
	if c.ended.Load() || c.duplex.CloseWrite() != nil {
		return c.hangUp()
	}
	c.Leave()
	_ = c.duplex.SetReadDeadline(time.Now().Add(c.patience.farewell)) // fails only for a closed connection
	go func() {                                                       // Listener.Wait waits for it
		_, _ = io.Copy(io.Discard, c.duplex) // to its end or the deadline
		_ = c.hangUp()                       // there is nobody left to lose anything
	}()
	return nil
}

// reset ends the connection with an error for the client.
func (c *conn) reset() {
	if tcp, ok := c.duplex.(*net.TCPConn); ok && !c.closing.Swap(true) {
		_ = tcp.SetLinger(0) // fails only for a closed connection
		_ = c.hangUp()
	}
}

// hangUp ends the connection without a word.
func (c *conn) hangUp() error {
	c.arrival.end()
	defer c.crowd.all.Done()
	defer c.crowd.giveBack(c)
	defer c.crowd.sockets.Add(-1)
	return c.duplex.Close()
}
