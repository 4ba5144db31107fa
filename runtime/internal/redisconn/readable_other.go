//go:build !unix

package redisconn

import "net"

// readable cannot peek at a socket on this platform. The next command finds a closed connection.
func readable(net.Conn) bool { return false }
