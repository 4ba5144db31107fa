//go:build unix

package redisconn

import (
	"net"
	"syscall"
)

// readable reports whether a read would return at once, with data, EOF or an error. It consumes
// no data, and does not block because Go's sockets are non-blocking.
func readable(socket net.Conn) bool {
	sc, ok := socket.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return true
	}
	var peekErr error
	err = raw.Control(func(fd uintptr) {
		var b [1]byte
		_, _, peekErr = syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK)
	})
	return err != nil || peekErr != syscall.EAGAIN && peekErr != syscall.EINTR
}
