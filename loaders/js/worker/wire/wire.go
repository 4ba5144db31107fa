// Package wire is what a host and its worker say to each other: messages, each
// a byte for its kind, its length in four bytes and its fields.
//
// Both ends are the same program, so nothing here grows or is versioned. The
// worker may be in the hands of a hostile script: no length that it sends is
// believed beyond the limits of the reader and the bytes that are there.
package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"runtime"
	"sync"

	"github.com/cocache/cocache/runtime/loader"
)

const (
	headerSize = 5
	// maxKept is how large the buffer for writing may stay between messages.
	maxKept = 64 << 10
	// MaxQuestion is how long a Fetch or a Get may be.
	MaxQuestion = 8 << 20
	// overhead is what a message may take beyond the bytes it carries.
	overhead = 64 << 10
)

// ErrMessage: the other end does not keep to the protocol.
var ErrMessage = errors.New("malformed message")

// Limits of a message that is read.
type Limits struct {
	Bytes int64 // of the texts and values in it
	Items int   // in each of its lists
}

// unlimited is for messages of a host, which its worker trusts.
var unlimited = Limits{Bytes: math.MaxUint32 - overhead, Items: math.MaxInt32}

// Conn is one end. Messages may be sent by several goroutines at once, and
// received by one at a time.
type Conn struct {
	in *bufio.Reader
	to io.Writer

	// These would otherwise be allocated for each message.
	header [headerSize]byte
	reader coder
	writer coder // guarded by mu

	mu     sync.Mutex
	out    []byte // guarded by mu; messages that are not written yet
	broken bool   // guarded by mu; a message may have been sent in part
}

// NewConn speaks over a stream.
func NewConn(stream io.ReadWriter) *Conn {
	return &Conn{in: bufio.NewReaderSize(stream, maxKept/2), to: stream}
}

// Send writes a message in one piece.
func (c *Conn) Send(m Message) error { return c.SendWithin(m, math.MaxUint32) }

// SendWithin is Send for a message that is refused when it is longer than most.
func (c *Conn) SendWithin(m Message, most int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.encode(m, most); err != nil {
		return err
	}
	return c.flush()
}

// SendCoalesced is like SendWithin, but yields before writing, so that the messages of
// concurrent senders share one write. It returns after the message has been written.
func (c *Conn) SendCoalesced(m Message, most int) error {
	c.mu.Lock()
	err := c.encode(m, most)
	c.mu.Unlock()
	if err != nil {
		return err
	}
	runtime.Gosched()
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.out) > 0 {
		return c.flush()
	}
	if c.broken { // another sender's write failed
		return fmt.Errorf("send message: %w", io.ErrClosedPipe)
	}
	return nil
}

// SendBatch sends first and the messages that are ready in more with a single write.
func (c *Conn) SendBatch(first Message, more <-chan Message) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.encode(first, math.MaxUint32)
	for err == nil && len(more) > 0 && len(c.out) < maxKept/2 {
		err = c.encode(<-more, math.MaxUint32)
	}
	return errors.Join(err, c.flush())
}

// encode appends a message to the buffer.
func (c *Conn) encode(m Message, most int) error {
	start := len(c.out)
	w := &c.writer
	*w = coder{out: append(c.out, byte(kindOf(m)), 0, 0, 0, 0)}
	defer func() { w.out = nil }()
	m.code(w)
	size := len(w.out) - start - headerSize
	if size > most {
		return loader.Exceededf("the request is %d bytes long; the limit is %d", size, most)
	}
	binary.LittleEndian.PutUint32(w.out[start+1:], uint32(size))
	c.out = w.out
	return nil
}

func (c *Conn) flush() error {
	_, err := c.to.Write(c.out)
	if c.out = c.out[:0]; cap(c.out) > maxKept {
		c.out = nil
	}
	if err != nil {
		c.broken = true
		return fmt.Errorf("send message: %w", err)
	}
	return nil
}

// Wait blocks until the next message begins to arrive.
func (c *Conn) Wait() error {
	if _, err := c.in.Peek(1); err != nil {
		return fmt.Errorf("receive message: %w", err)
	}
	return nil
}

// Receive reads the next message of a host.
func (c *Conn) Receive() (Message, error) { return c.ReceiveWithin(unlimited) }

// ReceiveWithin reads the next message of a worker. It is ErrMessage, wrapped,
// when it goes beyond the limits.
func (c *Conn) ReceiveWithin(l Limits) (Message, error) {
	header := c.header[:]
	if _, err := io.ReadFull(c.in, header); err != nil {
		return nil, fmt.Errorf("receive message: %w", err)
	}
	size := int64(binary.LittleEndian.Uint32(header[1:]))
	m := newMessage(kind(header[0]))
	if m == nil || size > l.Bytes+overhead {
		return nil, fmt.Errorf("%w: kind %d with %d bytes", ErrMessage, header[0], size)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(c.in, body); err != nil {
		return nil, fmt.Errorf("receive message: %w", err)
	}
	r := &c.reader
	*r = coder{in: body, reading: true, items: l.Items}
	defer func() { r.in = nil }()
	m.code(r)
	if r.broken || len(r.in) > 0 {
		return nil, fmt.Errorf("%w: invalid fields for kind %d", ErrMessage, header[0])
	}
	return m, nil
}
