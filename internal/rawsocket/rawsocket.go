// Package rawsocket makes short reads and writes on a TCP connection without telling Go's scheduler.
// It also checks an idle connection for input.
//
// Go prepares for each system call to block, and hands the processor to another thread if the call lasts
// for 20 µs. Calls on its sockets never block, but a busy machine often preempts them. The handoffs
// and the wake-ups of Go's monitor thread then take a tenth of the time of a cache hit.
package rawsocket

import "net"

// Wrap returns a connection that behaves like c, and has all its methods if it is a *net.TCPConn.
// It returns any other connection as it is. So it does on platforms other than Linux, and under the race
// detector, which has to see the calls.
func Wrap(c net.Conn) net.Conn {
	if tcp, ok := c.(*net.TCPConn); ok {
		return wrap(tcp)
	}
	return c
}
