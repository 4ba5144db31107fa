package rawsocket

import (
	"net"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// remotePair returns a wrapped connection, and its other end for a child process.
func remotePair(t *testing.T) (net.Conn, *os.File) {
	near, far := pair(t)
	file, err := far.File()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	return wrap(near), file
}

// The input comes from another process, because a timer or a system call in this one would wake Go's monitor thread.
func TestBusyReaderLetsOthersRead(t *testing.T) {
	busy, busyFile := remotePair(t)
	quiet, quietFile := remotePair(t)
	client := exec.Command("sh", "-c", "sleep 0.3; echo >&3; sleep 0.1; echo >&4")
	client.ExtraFiles = []*os.File{busyFile, quietFile}
	if err := client.Start(); err != nil {
		t.Fatal(err)
	}
	read := func(c net.Conn) {
		if _, err := c.Read(make([]byte, 1)); err != nil {
			t.Error(err)
		}
	}
	var served atomic.Bool
	var reader sync.WaitGroup
	reader.Go(func() {
		read(quiet)
		served.Store(true)
	})
	read(busy)
	for start := time.Now(); !served.Load(); {
		if time.Since(start) > 10*time.Second {
			t.Error("a connection was not read while the reader of another one was computing")
			break
		}
	}
	reader.Wait()
	if err := client.Wait(); err != nil {
		t.Error(err)
	}
}
