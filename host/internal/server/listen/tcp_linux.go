package listen

import (
	"net"

	"golang.org/x/sys/unix"
)

// unsentBytes is what the kernel keeps ready after LimitBuffering, besides the data that is on its way.
const unsentBytes = 256 << 10

func (c *conn) Acknowledged() (bytes int64) {
	c.control(func(fd int) {
		if info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			bytes = int64(info.Bytes_acked)
		}
	})
	return bytes
}

func (c *conn) Unacknowledged() (bytes int64) {
	c.control(func(fd int) {
		if queued, err := unix.IoctlGetUint32(fd, unix.SIOCOUTQ); err == nil {
			bytes = int64(queued)
		}
	})
	return bytes
}

func (c *conn) LimitBuffering()   { c.setUnsentBytes(unsentBytes) }
func (c *conn) UnlimitBuffering() { c.setUnsentBytes(0) } // which stands for the system's default

func (c *conn) setUnsentBytes(bytes int) {
	c.control(func(fd int) {
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes) // it only saves memory
	})
}

// control calls use with the descriptor of an open TCP connection, and does nothing for any other.
func (c *conn) control(use func(fd int)) {
	if tcp, ok := c.duplex.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { use(int(fd)) }) // fails only for a closed connection
		}
	}
}
