//go:build !(linux && (amd64 || arm64)) || race

package rawsocket

import "net"

func wrap(c *net.TCPConn) net.Conn { return c }
