//go:build !unix

package redisconn

import "net"

// readableFunc cannot peek at a socket on this platform. The next command finds a closed connection.
func readableFunc(net.Conn) func() bool { return func() bool { return false } }
