// Package sendfile lets the kernel copy a file to a socket, through the writers that wrap the socket.
package sendfile

import "os"

// Sender is a writer that may be able to send a file without reading it.
type Sender interface {
	// SendFile sends at most n bytes, and advances the file's offset by those that it has sent.
	//
	// It may stop early without an error, even at once. The caller calls it again until it sends
	// nothing, and then copies the rest with Read and Write. That finds the end of the file, and
	// tells an error of the disk from one of the socket, which the system call does not.
	SendFile(file *os.File, n int64) (sent int64, err error)
}

// To calls the SendFile method of w. It sends nothing if there is none.
func To(w any, file *os.File, n int64) (sent int64, err error) {
	if sender, ok := w.(Sender); ok {
		return sender.SendFile(file, n)
	}
	return 0, nil
}
