package servicetest

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"
)

// Link is a TCP proxy that stands for the network between two sites. Its address is known before
// the servers behind it start, so services can name each other.
type Link struct {
	Addr string // host:port

	delay   time.Duration
	running sync.WaitGroup

	mu      sync.Mutex
	targets []string
	up      context.Context // ends when the link is cut
	cut     context.CancelFunc
}

// NewLink starts a link that adds roundTrip to each exchange, and ends with the test.
func NewLink(t testing.TB, roundTrip time.Duration) *Link {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &Link{Addr: listener.Addr().String(), delay: roundTrip / 2}
	l.Restore()
	l.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			l.running.Go(func() { l.relay(client) })
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		l.Cut()
		l.running.Wait()
	})
	return l
}

// SetTargets names the servers behind the link. Each new connection goes to a random one, and is
// closed if that is unreachable or if there is none.
func (l *Link) SetTargets(addresses ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.targets = addresses
}

// Cut closes the link's connections, and all new ones until Restore is called.
func (l *Link) Cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut()
}

// Restore lets connections through again.
func (l *Link) Restore() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.up == nil || l.up.Err() != nil {
		l.up, l.cut = context.WithCancel(context.Background())
	}
}

// relay ends when either side closes its connection, or when the link is cut.
func (l *Link) relay(client net.Conn) {
	defer func() { _ = client.Close() }()
	l.mu.Lock()
	ctx, end := context.WithCancel(l.up)
	targets := l.targets
	l.mu.Unlock()
	defer end()
	if len(targets) == 0 {
		return
	}
	server, err := new(net.Dialer).DialContext(ctx, "tcp", targets[rand.IntN(len(targets))])
	if err != nil {
		return
	}
	defer func() { _ = server.Close() }()
	l.running.Go(func() { l.forward(client, server); end() })
	l.running.Go(func() { l.forward(server, client); end() })
	<-ctx.Done()
}

// forward delays each chunk from its own arrival, so that the delay does not limit the throughput.
func (l *Link) forward(from, to net.Conn) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	chunks := make(chan chunk, 1024)
	l.running.Go(func() {
		defer close(chunks)
		for buffer := make([]byte, 64<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			chunks <- chunk{append([]byte(nil), buffer[:n]...), time.Now().Add(l.delay)}
		}
	})
	for c := range chunks {
		time.Sleep(time.Until(c.due))
		_, _ = to.Write(c.data) // the other direction notices a failure
	}
}
