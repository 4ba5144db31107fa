//go:build (amd64 || arm64) && !race

package rawsocket

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"unsafe"
)

// maxBytes bounds the time of one call, during which the garbage collector cannot stop the goroutine.
const maxBytes = 64 << 10

// Direct returns a reader and writer that behaves like the socket's own, with its deadlines and errors.
// The socket must be non-blocking, as those of package net are. One without a descriptor is returned as it is.
func Direct(socket io.ReadWriter) io.ReadWriter {
	withDescriptor, ok := socket.(syscall.Conn)
	if !ok {
		return socket
	}
	raw, err := withDescriptor.SyscallConn()
	if err != nil {
		return socket
	}
	s := &stream{socket: socket, raw: raw}
	s.read.trap, s.write.trap = syscall.SYS_READ, syscall.SYS_WRITE
	if _, isTCP := socket.(*net.TCPConn); isTCP { // these skip the kernel's checks and notifications for files
		s.read.trap, s.write.trap = syscall.SYS_RECVFROM, syscall.SYS_SENDTO
	}
	s.read.try = s.read.receive
	s.write.try = s.write.send
	return s
}

type stream struct {
	socket      io.ReadWriter
	raw         syscall.RawConn
	read, write call
}

func (s *stream) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return s.socket.Read(b)
	}
	n, err := s.read.run(s.raw.Read, b[:min(len(b), maxBytes)])
	if err == nil && n == 0 {
		return 0, io.EOF
	}
	return n, s.describe("read", err)
}

func (s *stream) Write(b []byte) (int, error) {
	if len(b) == 0 || len(b) > maxBytes {
		return s.socket.Write(b)
	}
	n, err := s.write.run(s.raw.Write, b)
	return n, s.describe("write", err)
}

// describe returns the error that package net would return. net/http and crypto/tls depend on its form.
func (s *stream) describe(op string, err error) error {
	if err == nil {
		return nil
	}
	if waiting, ok := errors.AsType[*net.OpError](err); ok {
		err = waiting.Err
	} else {
		err = os.NewSyscallError(op, err)
	}
	c, ok := s.socket.(net.Conn)
	if !ok {
		return err
	}
	return &net.OpError{Op: op, Net: c.LocalAddr().Network(), Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}

// call has the arguments and results of a system call. A closure for each would be allocated.
type call struct {
	mu     sync.Mutex // held during a Read or Write
	try    func(fd uintptr) (done bool)
	trap   uintptr
	buffer []byte // what has not been written, or what a read may fill
	n      int
	errno  syscall.Errno
}

// run lets poll call try whenever the socket is ready, until try is done or a deadline has passed.
func (c *call) run(poll func(func(uintptr) bool) error, b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.buffer = b
	c.n, c.errno = 0, 0
	err := poll(c.try)
	c.buffer = nil
	if err == nil && c.errno != 0 {
		err = c.errno
	}
	return c.n, err
}

func (c *call) receive(fd uintptr) (done bool) {
	c.transfer(fd)
	return c.errno != syscall.EAGAIN
}

func (c *call) send(fd uintptr) (done bool) {
	for len(c.buffer) > 0 {
		c.transfer(fd)
		if c.errno != 0 {
			return c.errno != syscall.EAGAIN
		}
	}
	return true
}

func (c *call) transfer(fd uintptr) {
	for {
		var n uintptr
		if monitorAlarm.admit() {
			n, _, c.errno = syscall.RawSyscall6(c.trap, fd, uintptr(unsafe.Pointer(&c.buffer[0])), uintptr(len(c.buffer)), 0, 0, 0)
		} else {
			n, _, c.errno = syscall.Syscall6(c.trap, fd, uintptr(unsafe.Pointer(&c.buffer[0])), uintptr(len(c.buffer)), 0, 0, 0)
		}
		if c.errno == 0 {
			c.buffer = c.buffer[n:]
			c.n += int(n)
		}
		if c.errno != syscall.EINTR {
			return
		}
	}
}

func peek(fd uintptr) error {
	var b [1]byte
	_, _, errno := syscall.RawSyscall6(syscall.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(&b[0])), 1, syscall.MSG_PEEK, 0, 0)
	if errno == 0 {
		return nil
	}
	return errno
}
