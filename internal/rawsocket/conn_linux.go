//go:build (amd64 || arm64) && !race

package rawsocket

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// maxBytes bounds the time of one call, during which the garbage collector cannot stop the goroutine.
const maxBytes = 64 << 10

type conn struct {
	*net.TCPConn
	raw         syscall.RawConn
	read, write call
}

// call has the arguments and results of a system call. A closure for each would be allocated.
type call struct {
	mu     sync.Mutex // held during a Read or Write
	try    func(fd uintptr) (done bool)
	buffer []byte // what has not been written, or what a read may fill
	n      int
	errno  syscall.Errno
}

func wrap(tcp *net.TCPConn) net.Conn {
	raw, err := tcp.SyscallConn()
	if err != nil {
		return tcp
	}
	c := &conn{TCPConn: tcp, raw: raw}
	c.read.try, c.write.try = c.read.receive, c.write.send
	return c
}

func (c *conn) Read(b []byte) (int, error) {
	if len(b) == 0 || len(b) > maxBytes {
		return c.TCPConn.Read(b)
	}
	n, err := c.read.run(c.raw.Read, b)
	if err == nil && n == 0 {
		return 0, io.EOF
	}
	return n, c.describe("read", err)
}

func (c *conn) Write(b []byte) (int, error) {
	if len(b) == 0 || len(b) > maxBytes {
		return c.TCPConn.Write(b)
	}
	n, err := c.write.run(c.raw.Write, b)
	return n, c.describe("write", err)
}

// describe returns the error that package net would return.
func (c *conn) describe(op string, err error) error {
	if err == nil {
		return nil
	}
	if waiting, ok := errors.AsType[*net.OpError](err); ok {
		err = waiting.Err
	} else {
		err = os.NewSyscallError(op, err)
	}
	return &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}

// run lets poll call try whenever the socket is ready, until try is done or a deadline has passed.
func (c *call) run(poll func(func(uintptr) bool) error, b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.buffer, c.n, c.errno = b, 0, 0
	err := poll(c.try)
	c.buffer = nil
	if err == nil && c.errno != 0 {
		err = c.errno
	}
	return c.n, err
}

func (c *call) receive(fd uintptr) (done bool) {
	c.transfer(syscall.SYS_RECVFROM, fd, 0)
	return c.errno != syscall.EAGAIN
}

func (c *call) send(fd uintptr) (done bool) {
	for len(c.buffer) > 0 {
		c.transfer(syscall.SYS_SENDTO, fd, syscall.MSG_NOSIGNAL)
		if c.errno != 0 {
			return c.errno != syscall.EAGAIN
		}
	}
	return true
}

func (c *call) transfer(trap, fd, flags uintptr) {
	keepMonitorAwake()
	for {
		n, _, errno := syscall.RawSyscall6(trap, fd, uintptr(unsafe.Pointer(&c.buffer[0])), uintptr(len(c.buffer)), flags, 0, 0)
		c.errno = errno
		if errno == 0 {
			c.buffer, c.n = c.buffer[n:], c.n+int(n)
		}
		if errno != syscall.EINTR {
			return
		}
	}
}

// maxMonitorSleep is half of the time after which Go preempts a goroutine.
const maxMonitorSleep = 5 * time.Millisecond

// The states of the alarm. Each time that its timer fires, it goes to the previous one.
const (
	alarmOff    = iota
	alarmEnding // a timer is due within maxMonitorSleep
	alarmUsed   // that timer will be set again
)

var alarm atomic.Int32

// keepMonitorAwake bounds the sleep of Go's monitor thread, which preempts goroutines and polls the network
// while they compute. Once the process is idle, that thread sleeps until the next timer or ordinary system call.
// A request that arrives through a raw call could otherwise hold up all others for as long as it computes.
//
// Under steady traffic the timer alone does that. After a system call has woken the thread, it runs every 20 µs for a while.
func keepMonitorAwake() {
	if alarm.Load() == alarmUsed || alarm.Swap(alarmUsed) != alarmOff {
		return
	}
	time.AfterFunc(maxMonitorSleep, advanceAlarm)
	_, _, _ = syscall.Syscall(syscall.SYS_GETPID, 0, 0, 0) // wakes the thread, which then sees the timer
}

func advanceAlarm() {
	if alarm.Add(-1) != alarmOff {
		time.AfterFunc(maxMonitorSleep, advanceAlarm)
	}
}
