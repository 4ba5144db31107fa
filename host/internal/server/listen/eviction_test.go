package listen

import (
	"io"
	"net/http"
	"runtime"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/internal/net/rawsocket"
)

// Evicted clients that never close their side must not keep descriptors far beyond the limit.
func TestEvictedConnectionsReleaseDescriptors(t *testing.T) {
	const limit = 10
	l := open(t, config.Listener{MaxConnections: limit}, func(p *patience) { p.quiet, p.farewell = time.Millisecond, time.Minute })
	serve(t, l, http.HandlerFunc(hello))
	for range 10 * limit {
		ask(t, dial(t, l), "/", "hello")
	}
	if n := l.crowd.sockets.Load(); n > 2*limit {
		t.Errorf("%d sockets are open with a limit of %d connections", n, limit)
	}
}

// A connection that only waits for its client's end gives its place up, although it was claimed.
func TestLeavingConnectionGivesWay(t *testing.T) {
	l := open(t, config.Listener{MaxConnections: 1}, func(p *patience) { p.farewell = time.Hour })
	for range 3 {
		client := dial(t, l)
		t.Cleanup(func() { _ = client.Close() })
		accepted, err := l.Accept() // without a place, the test times out
		if err != nil {
			t.Fatal(err)
		}
		ownConn(accepted).Claim()
		if err := accepted.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// The test plays a server whose goroutine has not run since the client's time for a claim began.
func TestALateServerDoesNotCostAClientItsPlace(t *testing.T) {
	const head = 100
	for _, c := range []struct {
		name       string
		sent, read int
		blocks     func(*conn)
		isEvicted  bool
	}{
		{name: "a request that has not been read", sent: head},
		{name: "a request that has not been parsed", sent: head, read: head},
		{name: "a silent client", isEvicted: true},
		{name: "an unfinished request", sent: head, read: head, blocks: blockInRead, isEvicted: true},
		{name: "a flood", sent: 4 * freeArrival, read: 2 * freeArrival, isEvicted: true},
		{name: "a client that does not read", sent: 2 * head, read: head, blocks: blockInWrite, isEvicted: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := open(t, config.Listener{}, func(p *patience) { p.quiet, p.farewell = 0, 0 })
			client := dial(t, l)
			accepted, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			server := ownConn(accepted)
			defer func() { _ = server.Close() }() // fails after an eviction
			server.AwaitClaim()
			if _, err := client.Write(make([]byte, c.sent)); err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadFull(server, make([]byte, c.read)); err != nil {
				t.Fatal(err)
			}
			if c.sent > c.read {
				spinUntil(rawsocket.ReadableFunc(server.duplex))
			}
			if c.blocks != nil {
				c.blocks(server)
			}
			if isEvicted := l.crowd.makeRoom(); isEvicted != c.isEvicted {
				t.Errorf("evicted: %v", isEvicted)
			}
		})
	}
}

func blockInRead(c *conn) {
	go func() { _, _ = c.Read(make([]byte, 1)) }() // ends with the connection
	spinUntil(c.reading.Load)
}

func blockInWrite(c *conn) {
	go func() { _, _ = c.Write(make([]byte, 64<<20)) }() // ends with the connection
	spinUntil(c.writing.Load)
}

func spinUntil(done func() bool) {
	for !done() {
		runtime.Gosched()
	}
}
