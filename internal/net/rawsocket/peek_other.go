//go:build unix && (!(linux && (amd64 || arm64)) || race)

package rawsocket

import "syscall"

func peek(fd uintptr) error {
	var b [1]byte
	_, _, err := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK)
	return err
}
