//go:build unix

package rawsocket

import (
	"net"
	"syscall"
)

// ReadableFunc returns a function that reports whether a read would return at once, with data, EOF
// or an error. That function consumes no data, allocates nothing, and does not block because Go's
// sockets are non-blocking. It is not safe for concurrent use.
//
// It looks below each wrapper that has a NetConn method, such as TLS.
func ReadableFunc(socket net.Conn) func() bool {
	if wrapper, ok := socket.(interface{ NetConn() net.Conn }); ok {
		return ReadableFunc(wrapper.NetConn())
	}
	sc, ok := socket.(syscall.Conn)
	if !ok {
		return func() bool { return false }
	}
	raw, rawErr := sc.SyscallConn()
	var peekErr error
	check := func(fd uintptr) { peekErr = peek(fd) }
	return func() bool {
		return rawErr != nil || raw.Control(check) != nil || peekErr != syscall.EAGAIN && peekErr != syscall.EINTR
	}
}
