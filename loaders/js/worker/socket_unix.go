//go:build unix

package worker

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
)

// socketPair is a connection: our end, and the file that a process inherits.
func socketPair() (net.Conn, *os.File, error) {
	syscall.ForkLock.RLock() // no process that is started meanwhile gets them
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(fds[0])
		syscall.CloseOnExec(fds[1])
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, nil, fmt.Errorf("create socket: %w", err)
	}
	file, theirs := os.NewFile(uintptr(fds[0]), "worker"), os.NewFile(uintptr(fds[1]), "host")
	ours, err := net.FileConn(file)
	if err = errors.Join(err, file.Close()); err != nil {
		return nil, nil, errors.Join(fmt.Errorf("create socket: %w", err), theirs.Close())
	}
	return ours, theirs, nil
}

// inheritedSocket opens the worker's end. It is non-blocking, so that waiting for a message
// does not occupy a thread that could run a call.
func inheritedSocket() (*os.File, error) {
	if err := syscall.SetNonblock(socketFD, true); err != nil {
		return nil, fmt.Errorf("open the socket to the host: %w", err)
	}
	return os.NewFile(socketFD, "host"), nil
}
