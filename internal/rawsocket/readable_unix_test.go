//go:build unix

package rawsocket

import (
	"net"
	"testing"
)

func TestIdleCheckDoesNotAllocate(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	socket, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = socket.Close() }()

	readable := ReadableFunc(socket)
	allocations := testing.AllocsPerRun(100, func() {
		if readable() {
			t.Error("an idle socket is readable")
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations per check", allocations)
	}
}
