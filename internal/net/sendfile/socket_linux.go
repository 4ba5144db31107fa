package sendfile

import (
	"cmp"
	"net"
	"os"
	"syscall"
)

// maxCallBytes fits an int on every platform.
const maxCallBytes = 1 << 30

// ToSocket is [Sender.SendFile] for a socket of package net. It obeys the socket's write deadline.
//
// net.TCPConn.ReadFrom is no substitute. If the deadline has already passed, it reads from the
// file and then fails to write, so that another attempt would skip those bytes.
func ToSocket(socket net.Conn, file *os.File, n int64) (sent int64, err error) {
	withDescriptor, ok := socket.(syscall.Conn)
	if !ok {
		return 0, nil
	}
	out, socketErr := withDescriptor.SyscallConn()
	in, fileErr := file.SyscallConn()
	if cmp.Or(socketErr, fileErr) != nil {
		return 0, nil
	}
	_ = in.Control(func(source uintptr) { // if the file is closed, Read reports that
		err = out.Write(func(target uintptr) (done bool) {
			for sent < n {
				moved, err := syscall.Sendfile(int(target), int(source), nil, int(min(n-sent, maxCallBytes)))
				if moved > 0 {
					sent += int64(moved)
				} else if err != syscall.EINTR {
					return err != syscall.EAGAIN
				}
			}
			return true
		})
	})
	return sent, err
}
