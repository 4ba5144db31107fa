//go:build unix

package redisconn

import (
	"net"
	"syscall"
)

// readableFunc returns a function that reports whether a read would return at once, with data, EOF
// or an error. That function consumes no data, allocates nothing, and does not block because Go's
// sockets are non-blocking. It is not safe for concurrent use.
func readableFunc(socket net.Conn) func() bool {
	sc, ok := socket.(syscall.Conn)
	if !ok {
		return func() bool { return false }
	}
	raw, rawErr := sc.SyscallConn()
	var peekErr error
	peek := func(fd uintptr) {
		var b [1]byte
		_, _, peekErr = syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK)
	}
	return func() bool {
		return rawErr != nil || raw.Control(peek) != nil || peekErr != syscall.EAGAIN && peekErr != syscall.EINTR
	}
}
