package redistest

import (
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"testing"
)

// Test ports, and the cluster bus ports above them, lie below 32768, where the range begins
// from which Linux assigns ports to clients and to listeners on port 0.
const (
	firstPort = 12_000
	portCount = busOffset // so that no bus port is a test port
)

// FreePort returns a loopback TCP port that is reserved until the test ends. Neither the kernel nor
// a test in another process gives it to anyone else, even while its server is stopped.
func FreePort(t testing.TB) int {
	t.Helper()
	var err error
	for range 100 {
		port := firstPort + rand.IntN(portCount)
		if err = reserve(t, port); err == nil {
			return port
		}
	}
	t.Fatalf("reserve a port: %v", err)
	return 0
}

// reserve binds the UDP port of the same number, which serves as a lock between processes.
func reserve(t testing.TB, port int) error {
	address := "127.0.0.1:" + strconv.Itoa(port)
	lock, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return errors.Join(err, lock.Close())
	}
	t.Cleanup(func() { _ = lock.Close() })
	return listener.Close()
}
