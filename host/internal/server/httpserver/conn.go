package httpserver

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/net/httpfield"
)

// bufferSize is the size of the read buffer and the most response body that is buffered.
// http.Server allows a request head to exceed MaxHeaderBytes by the same amount.
const bufferSize = 4 << 10

// idlePrecision is the fraction of IdleTimeout by which an idle connection may be closed early.
const idlePrecision = 512

// conn is a connection that has not been handed off.
type conn struct {
	server     *Server
	socket     net.Conn
	values     context.Context // from ConnContext
	remoteAddr string
	tlsState   *tls.ConnectionState // nil without TLS
	source     recorder
	in         *bufio.Reader // reads source
	head       *requestHead
	fields     fieldCache
	released   bool      // see response.ReleaseRequest
	response   response  // reused for each request
	idleSince  time.Time // when the deadline for reading was set to IdleTimeout; zero if it may have changed since
	// busy is set while a request is served. Shutdown sets it on an idle connection, so
	// either the request or the shutdown wins, never both.
	busy atomic.Bool
}

func newConn(s *Server, socket net.Conn) *conn {
	c := &conn{server: s, socket: socket, head: new(requestHead), values: context.Background()}
	if derive := s.standard.ConnContext; derive != nil {
		c.values = derive(c.values, socket)
	}
	if addr := socket.RemoteAddr(); addr != nil {
		c.remoteAddr = addr.String()
	}
	c.source = recorder{socket: socket, limit: s.standard.MaxHeaderBytes + bufferSize}
	c.in = bufio.NewReaderSize(&c.source, bufferSize)
	c.response = response{conn: c, header: http.Header{}}
	return c
}

// serve answers requests until the connection must be closed, and returns nil, or until it
// must be handed off, and returns what http.Server should read.
func (c *conn) serve() net.Conn {
	settings := c.server.standard
	setReadTimeout(c.socket, settings.ReadHeaderTimeout)
	if encrypted, ok := c.socket.(*tls.Conn); ok {
		// http.Server gets the same error from Handshake, and reports it.
		if encrypted.Handshake() != nil || encrypted.ConnectionState().NegotiatedProtocol == "h2" {
			setReadTimeout(c.socket, 0)
			return encrypted
		}
		c.tlsState = new(encrypted.ConnectionState())
		setReadTimeout(c.socket, settings.ReadHeaderTimeout)
	}
	if _, err := c.in.Peek(1); err != nil {
		return nil
	}
	var headerTimeout time.Duration // the first request's began with the connection
	for {
		r, replay := c.readRequest(headerTimeout)
		if replay != nil {
			return replay
		}
		if c.busy.Swap(true) {
			return nil
		}
		afterPost := r.Method == http.MethodPost
		c.server.connState(c.socket, http.StateActive)
		if !c.handle(r) {
			return nil
		}
		c.server.connState(c.socket, http.StateIdle)
		c.busy.Store(false)
		if c.server.stopping.Load() || !c.awaitRequest(afterPost) {
			return nil
		}
		headerTimeout = settings.ReadHeaderTimeout
	}
}

// awaitRequest waits for the start of another request. Like http.Server, it tolerates the
// empty line that old clients send after a POST (RFC 9112, section 2.2).
func (c *conn) awaitRequest(afterPost bool) bool {
	// Moving the deadline would be a notable part of each hit on a busy connection.
	timeout := c.server.standard.IdleTimeout
	if c.idleSince.IsZero() || time.Since(c.idleSince) > timeout/idlePrecision {
		c.idleSince = time.Now()
		setReadTimeout(c.socket, timeout)
	}
	start, err := c.in.Peek(4)
	if err == nil && afterPost {
		_, err = c.in.Discard(len(start) - len(bytes.TrimLeft(start, "\r\n")))
	}
	return err == nil
}

// readRequest returns either a supported request or the connection to hand off.
func (c *conn) readRequest(timeout time.Duration) (*http.Request, net.Conn) {
	buffered, _ := c.in.Peek(c.in.Buffered()) // reads nothing, so it cannot fail
	if r, size := c.head.parseSimpleGet(buffered, &c.fields); r != nil {
		_, _ = c.in.Discard(size) // it is buffered
		return r, nil
	}
	c.fields.names = httpfield.Names{}
	c.idleSince = time.Time{} // the rest of the head, and a body, have their own deadlines
	c.source.start(buffered, timeout)
	r, err := c.parseRequest(buffered)
	if err != nil || c.source.err != nil || !supported(r) || hasTooManyFields(r) {
		replay := &replayConn{Conn: c.socket, unread: c.source.recorded, err: c.source.err}
		if c.tlsState != nil {
			return nil, encryptedReplayConn{replay, c.tlsState}
		}
		return nil, replay
	}
	r.Close = r.Close || len(r.TransferEncoding) > 0 && hasContentLength(c.source.recorded)
	c.source.stop()
	return r, nil
}

// handle runs the handler and reports whether the connection can take another request.
func (c *conn) handle(r *http.Request) (reusable bool) {
	ctx := &requestContext{conn: c}
	defer func() {
		if p := recover(); p != nil && p != http.ErrAbortHandler {
			c.server.standard.ErrorLog.Printf("http: panic serving %s: %v\n%s", c.remoteAddr, p, debug.Stack())
		}
		if awaited := ctx.end(); awaited && !c.released { // work that the request has waited for may outlast it
			c.head = new(requestHead)
		}
		c.released = false
	}()
	*r = *r.WithContext(ctx) // in place, which saves allocating the copy
	r.RemoteAddr, r.TLS = c.remoteAddr, c.tlsState
	var body *requestBody
	if r.Body != http.NoBody {
		setReadTimeout(c.socket, 0) // the handler decides how long a body may take
		body = &requestBody{source: r.Body, ctx: ctx, remaining: r.ContentLength}
		r.Body, ctx.bodyPending = body, true
	}
	c.response.begin(r, ctx, body)
	c.server.handler.ServeHTTP(&c.response, r)
	return c.response.finish()
}

func (c *conn) closeIfIdle() {
	if !c.busy.Swap(true) {
		c.close()
	}
}

func (c *conn) close() { closeNow(c.socket) }

// closeNow sends no TLS alert, which could wait for a client that does not read.
func closeNow(socket net.Conn) {
	if encrypted, ok := socket.(*tls.Conn); ok {
		socket = encrypted.NetConn()
	}
	_ = socket.Close() // fails only if it is closed already
}

// setReadTimeout limits reads from now on; 0 removes the limit. It fails only on a closed
// connection, which the next read reports.
func setReadTimeout(socket net.Conn, timeout time.Duration) {
	var deadline time.Time
	if timeout > 0 {
		deadline = time.Now().Add(timeout)
	}
	_ = socket.SetReadDeadline(deadline)
}

// recorder reads a connection and keeps a copy of the request head that is being parsed, in
// case the connection is handed off.
type recorder struct {
	socket    net.Conn
	limit     int // of recorded
	recording bool
	recorded  []byte
	lines     headLines     // of recorded
	timeout   time.Duration // to set before the next read; most heads need no further read
	err       error         // that ended the recording
}

// start begins a recording with the bytes that are already buffered.
func (r *recorder) start(buffered []byte, timeout time.Duration) {
	r.recording, r.recorded, r.timeout = true, append(r.recorded[:0], buffered...), timeout
	r.lines = 0
	r.lines.add(buffered)
}

func (r *recorder) stop() {
	r.recording = false
	if cap(r.recorded) > bufferSize {
		r.recorded = nil
	}
}

func (r *recorder) Read(p []byte) (int, error) {
	if !r.recording {
		return r.socket.Read(p)
	}
	room := r.limit - len(r.recorded)
	if room <= 0 || r.lines.areTooMany() {
		return 0, io.EOF // the replay reaches the same limit, and gets 431
	}
	if r.timeout > 0 {
		setReadTimeout(r.socket, r.timeout)
		r.timeout = 0
	}
	n, err := r.socket.Read(p[:min(len(p), room)])
	r.recorded = append(r.recorded, p[:n]...)
	r.lines.add(p[:n])
	if err != nil {
		r.err = err
	}
	return n, err
}
