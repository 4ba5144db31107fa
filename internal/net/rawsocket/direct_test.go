package rawsocket

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/nettest"
)

type conn struct {
	net.Conn
	direct io.ReadWriter
}

func wrap(c net.Conn) net.Conn { return conn{c, Direct(c)} }

func (c conn) Read(b []byte) (int, error)  { return c.direct.Read(b) }
func (c conn) Write(b []byte) (int, error) { return c.direct.Write(b) }

func pair(t *testing.T) (near, far *net.TCPConn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	dialed, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = dialed.Close(), accepted.Close() })
	return dialed.(*net.TCPConn), accepted.(*net.TCPConn)
}

func TestConformance(t *testing.T) {
	nettest.TestConn(t, func() (net.Conn, net.Conn, func(), error) {
		near, far := pair(t)
		return wrap(near), wrap(far), func() { _, _ = near.Close(), far.Close() }, nil
	})
}

func TestWritesContinueWhenTheSocketHasRoom(t *testing.T) {
	near, far := pair(t)
	if err := near.SetWriteBuffer(4 << 10); err != nil {
		t.Fatal(err)
	}
	sent := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	go func() {
		w := wrap(near)
		for rest := sent; len(rest) > 0; rest = rest[32<<10:] {
			if n, err := w.Write(rest[:32<<10]); n != 32<<10 || err != nil {
				t.Errorf("Write = %d, %v", n, err)
			}
		}
		_ = w.Close()
	}()
	if got, err := io.ReadAll(wrap(far)); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("read %d of %d bytes: %v", len(got), len(sent), err)
	}
}

func TestErrorsAreThoseOfPackageNet(t *testing.T) {
	read := func(c net.Conn) error { _, err := c.Read(make([]byte, 1)); return err }
	write := func(c net.Conn) error { _, err := c.Write([]byte{0}); return err }
	reset := func(_, far *net.TCPConn) error { return errors.Join(far.SetLinger(0), far.Close()) }
	expire := func(near, _ *net.TCPConn) error { return near.SetDeadline(time.Unix(1, 0)) }
	for _, c := range []struct {
		op      string
		prepare func(near, far *net.TCPConn) error
		do      func(net.Conn) error
		want    error
	}{
		{"read", reset, read, syscall.ECONNRESET},
		{"read", expire, read, os.ErrDeadlineExceeded},
		{"read", func(near, _ *net.TCPConn) error { return near.Close() }, read, net.ErrClosed},
		{"write", expire, write, os.ErrDeadlineExceeded},
		{"write", func(near, _ *net.TCPConn) error { return near.CloseWrite() }, write, syscall.EPIPE},
	} {
		near, far := pair(t)
		if err := c.prepare(near, far); err != nil {
			t.Fatal(err)
		}
		err := c.do(wrap(near))
		if op, ok := errors.AsType[*net.OpError](err); !ok || op.Op != c.op || !errors.Is(err, c.want) || op.Timeout() != errors.Is(c.want, os.ErrDeadlineExceeded) {
			t.Errorf("%s: %v, want %v", c.op, err, c.want)
		}
	}
}
