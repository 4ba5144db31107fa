package resp

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/internal/api/place"
	"github.com/cocache/cocache/internal/buffers"
)

// linger is the time of a client to read the last answer: a connection that is closed
// while something unread arrives loses what was sent.
const linger = time.Second

// grace is the time of the answers to a client that has ended its half of the connection.
// A few still read the other half, like netcat; most are gone, and so are those who asked.
const grace = time.Second

// Conn is one client's connection. One goroutine owns all of it; tasks, and a read that
// goes on meanwhile, hand over what they have through channels.
type Conn struct {
	ID  int64
	Out *Writer

	server  *Server
	session Session
	net     net.Conn
	in      Parser
	life    context.Context
	leave   context.CancelFunc

	stretch *stretch // of the commands until the next wait; nil: none yet
	tasks   []*task  // under way, in the order of their commands
	weight  int      // of all of them

	arrived chan arrival     // of a read that goes on while commands are under way
	reading bool             // there is one
	pressed bool             // the client may not idle
	limited bool             // reads have a time limit
	taken   bool             // a command, since that was set
	gone    bool             // the client, or its sending half
	late    <-chan time.Time // after its grace
	parting bool             // after a last answer

	// Set by Server.Dismiss, on another goroutine:
	leaveBy atomic.Pointer[time.Time] // nil until the connection is dismissed
	woken   atomic.Bool               // the next read timeout only announces the dismissal
}

// arrival is what a read brought.
type arrival struct {
	n   int
	err error
}

func newConn(s *Server, client net.Conn) *Conn {
	c := &Conn{ID: s.nextID(), server: s, net: client, arrived: make(chan arrival, 1)}
	ctx, out := place.With(s.life, client), &sender{net: client, timeout: s.options.SendTimeout}
	out.client.Conn = struct {
		net.Conn
		place.Place
	}{client, place.Of(ctx)}
	c.life, c.leave = context.WithCancel(buffers.WithClient(ctx, &out.client))
	c.Out = NewWriter(out)
	c.session = s.options.Open(c)
	c.in.Hold = c.session.Hold
	return c
}

// sender gives every write its time.
type sender struct {
	net      net.Conn
	timeout  time.Duration
	deadline time.Time
	client   buffers.Client
}

// Write allows up to a thousandth more than the timeout, so that most writes of a busy
// connection keep the previous deadline.
func (s *sender) Write(b []byte) (int, error) {
	if time.Until(s.deadline) < s.timeout {
		s.deadline = time.Now().Add(s.timeout + s.timeout/1000)
		_ = s.net.SetWriteDeadline(s.deadline) // if it fails, so does the write
	}
	return s.client.Write(s.net, b)
}

// Life ends when nobody waits for answers any more.
func (c *Conn) Life() context.Context { return c.life }

// Addr is the client's.
func (c *Conn) Addr() net.Addr { return c.net.RemoteAddr() }

// Limit bounds the commands that come next. A client who may not idle has no more time
// before a command than one has to arrive.
func (c *Conn) Limit(l Limits, idle bool) { c.in.Limits, c.pressed = l, !idle }

// ReadMore enlarges the buffer for commands if the last read has filled it, so that more arrive together.
func (c *Conn) ReadMore() { c.in.wantsMore = true }

// Part ends the connection after the answer to the command that is being begun.
func (c *Conn) Part() { c.parting = true }

// serve answers commands until the connection ends.
func (c *Conn) serve() {
	defer c.end()
	for !c.parting {
		if c.stretch == nil {
			c.stretch = &stretch{release: c.session.Renew(), users: 1}
		}
		words, err := c.in.Next()
		switch {
		case err != nil && len(c.tasks) == 0:
			c.refuse(err)
			return
		case words != nil && c.begin(words):
			c.in.Take()
			c.taken = true
		case !c.wait():
			return
		}
	}
}

// refuse answers what is not the protocol.
func (c *Conn) refuse(err error) {
	c.server.options.Logger.Debug("closing the connection after a protocol error", "error", err)
	var wrong Error
	switch {
	case err == ErrForeign:
	case errors.As(err, &wrong):
		c.session.ProtocolError(err)
		c.Out.Error("ERR Protocol error: " + err.Error())
	default:
		c.Out.Error(err.Error())
	}
}

// wait waits for the next answer in line or for the client, whichever comes first; false
// when there is nothing to wait for.
func (c *Conn) wait() bool {
	c.rest()
	if len(c.tasks) == 0 {
		return c.receive()
	}
	select {
	case <-c.tasks[0].done:
		c.finish()
		return true
	default:
	}
	if c.Out.Flush() != nil {
		c.lose()
	}
	c.readAhead()
	select {
	case <-c.tasks[0].done:
		c.finish()
	case a := <-c.arrived:
		c.reading = false
		c.took(a)
	case <-c.late:
		c.lose()
	}
	return true
}

// receive waits for the client alone.
func (c *Conn) receive() bool {
	if c.Out.Flush() != nil || c.gone {
		return false
	}
	c.limit()
	if c.server.Draining() { // asked after the limit was set, which would undo the waking
		return false
	}
	if c.mayDismiss() {
		return c.receiveUnlessPaused()
	}
	if c.reading {
		c.reading = false
		c.took(<-c.arrived)
		return true
	}
	n, err := c.net.Read(c.in.Free())
	c.took(arrival{n, err})
	return true
}

// limit gives a command that has begun to arrive its time, and a client who may idle
// between two commands all the time it wants.
func (c *Conn) limit() {
	timed := c.pressed || c.in.Partial()
	switch {
	case timed && (c.taken || !c.limited):
		c.net.SetReadDeadline(time.Now().Add(c.server.options.ArrivalTimeout))
	case !timed && c.limited:
		c.net.SetReadDeadline(time.Time{})
	}
	c.limited, c.taken = timed, false
}

// readAhead reads while commands are under way, to begin others beside them, and to know
// when nobody waits any more.
func (c *Conn) readAhead() {
	if c.reading || c.gone || c.overdue() {
		return
	}
	free := c.in.Free()
	if len(free) == 0 {
		return
	}
	if c.limited {
		c.net.SetReadDeadline(time.Time{})
		c.limited = false
	}
	c.reading = true
	go func() {
		n, err := c.net.Read(free)
		c.arrived <- arrival{n, err}
	}()
}

func (c *Conn) took(a arrival) {
	c.in.Arrived(a.n)
	switch {
	case a.err == nil:
	case c.server.Draining() && errors.Is(a.err, os.ErrDeadlineExceeded):
		c.limited = true // only woken
	case errors.Is(a.err, os.ErrDeadlineExceeded) && c.woken.Swap(false):
		c.limited, c.taken = true, true // limit replaces the expired deadline
	case a.err == io.EOF:
		c.gone, c.late = true, time.After(grace)
	default:
		c.lose()
	}
}

// lose lets go of what the client waited for. What it has sent in full is carried out. It
// gets no more answers: if it is there after all, it would take them for those that it
// waits for.
func (c *Conn) lose() {
	c.gone = true
	c.Out.Close()
	c.leave()
}

// end sends the last answers and parts in a way that lets them arrive.
func (c *Conn) end() {
	defer c.session.End()
	c.rest()
	for len(c.tasks) > 0 { // if the session has parted with the client
		<-c.tasks[0].done
		c.finish()
	}
	c.leave()
	defer func() {
		c.net.Close()
		if c.reading {
			<-c.arrived
		}
	}()
	half, ok := c.net.(interface{ CloseWrite() error })
	if c.Out.Flush() != nil || !ok || half.CloseWrite() != nil {
		return
	}
	place.Of(c.life).Leave()
	c.net.SetReadDeadline(time.Now().Add(linger))
	if c.reading {
		c.reading = false
		<-c.arrived
	}
	io.Copy(io.Discard, c.net) // until the client has closed, too, or its time is over
}
