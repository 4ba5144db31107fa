//go:build !unix

package rawsocket

import "net"

// ReadableFunc cannot peek at a socket on this platform. The next read finds a closed connection.
func ReadableFunc(net.Conn) func() bool { return func() bool { return false } }
