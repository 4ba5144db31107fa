package redistest

import (
	"net"
	"strconv"
	"testing"
)

func TestFreePortStaysReserved(t *testing.T) {
	port := FreePort(t)
	if reserve(t, port) == nil {
		t.Errorf("port %d was reserved twice", port)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err != nil {
		t.Fatalf("listen on the reserved port: %v", err)
	}
	_ = listener.Close()
}
