package listen

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// fileAndSockets returns a file that is far larger than the buffers of the two connected sockets.
func fileAndSockets(t *testing.T) (content []byte, file *os.File, server, client *net.TCPConn) {
	content = make([]byte, 4*maxStalls*progress)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
	path := filepath.Join(t.TempDir(), "part")
	writeErr := os.WriteFile(path, content, 0o600)
	file, openErr := os.Open(path)
	l, listenErr := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err := errors.Join(writeErr, openErr, listenErr); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	client, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	if server, err = l.AcceptTCP(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = errors.Join(file.Close(), server.Close(), client.Close()) })
	if err := errors.Join(server.SetWriteBuffer(128<<10), client.SetReadBuffer(128<<10)); err != nil {
		t.Fatal(err)
	}
	return content, file, server, client
}

func TestSendFileEndsForAStalledClient(t *testing.T) {
	content, file, server, _ := fileAndSockets(t)
	c := &conn{crowd: newCrowd(0, nil), duplex: server, patience: patience{transfer: 40 * time.Millisecond}}
	sent, err := c.SendFile(file, int64(len(content)))
	if offset, _ := file.Seek(0, io.SeekCurrent); !errors.Is(err, os.ErrDeadlineExceeded) || sent != offset {
		t.Errorf("sent %d bytes, and the file is at %d: %v", sent, offset, err)
	}
}

// steppingSocket calls step before each attempt to write, and has the deadline that step returns.
type steppingSocket struct {
	*net.TCPConn
	step func() time.Time
}

func (s steppingSocket) SetWriteDeadline(time.Time) error {
	return s.TCPConn.SetWriteDeadline(s.step())
}

func TestSendFileWaitsForASlowClient(t *testing.T) {
	content, file, server, client := fileAndSockets(t)
	var received bytes.Buffer
	var steps int64
	socket := steppingSocket{server, func() time.Time {
		steps++
		offset, _ := file.Seek(0, io.SeekCurrent)
		_, _ = io.CopyN(&received, client, min(progress, offset-int64(received.Len()))) // the content is compared below
		if steps%4 == 0 {                                                               // on a busy machine, a deadline can pass before the write begins
			return time.Unix(1, 0)
		}
		return time.Now().Add(5 * time.Millisecond)
	}}
	c := &conn{crowd: newCrowd(0, nil), duplex: socket} // without patience, each attempt sets a deadline
	sent, err := c.SendFile(file, int64(len(content)))
	if err != nil || steps <= maxStalls {
		t.Fatalf("sent %d bytes in %d attempts: %v", sent, steps, err)
	}
	if _, err := io.CopyN(&received, client, sent-int64(received.Len())); err != nil || !bytes.Equal(received.Bytes(), content) {
		t.Errorf("got %d bytes, want %d others: %v", received.Len(), len(content), err)
	}
}

// After LimitBuffering, the kernel takes nothing while a full buffer drains. The test's writes stand for that buffer.
func TestAcknowledgedBytesCountAsProgress(t *testing.T) {
	content, _, server, client := fileAndSockets(t)
	c := &conn{duplex: server}
	piece := content[:progress/4]
	for attempt := range 3 * maxStalls {
		_, writeErr := server.Write(piece)
		_, readErr := io.ReadFull(client, piece)
		if err := errors.Join(writeErr, readErr); err != nil {
			t.Fatal(err)
		}
		if !c.retries(0, os.ErrDeadlineExceeded) {
			t.Fatalf("a client that reads was cut off at attempt %d", attempt)
		}
	}
}
