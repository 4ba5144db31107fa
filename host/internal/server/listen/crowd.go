package listen

import (
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/internal/api/place"
	"github.com/cocache/cocache/internal/net/rawsocket"
	"github.com/cocache/cocache/loaders/loadmem"
)

// crowd is the connections that are open. While somebody waits for a place, answers end
// their connections, and so does a moment without a claim: places go round.
type crowd struct {
	max     int             // places; 0: any number
	memory  *loadmem.Budget // may be nil
	began   time.Time
	waiting atomic.Int32
	sockets atomic.Int32   // open descriptors, including those of evicted connections
	left    chan struct{}  // a place was given back
	all     sync.WaitGroup // of those without a place too

	mu    sync.Mutex
	conns map[*conn]struct{} // guarded by mu: who has a place
	over  bool               // guarded by mu: nobody waits any more
}

func newCrowd(max int, memory *loadmem.Budget) *crowd {
	return &crowd{max: max, memory: memory, began: time.Now(), left: make(chan struct{}, 1), conns: map[*conn]struct{}{}}
}

// clock returns the nanoseconds since the listener began, plus d. Unlike time.Now, it reads only the
// monotonic clock.
func (w *crowd) clock(d time.Duration) int64 { return int64(time.Since(w.began) + d) }

// enter returns when there is a place for a connection. It calls full before it waits.
func (w *crowd) enter(c *conn, full func()) {
	w.sockets.Add(1)
	w.all.Add(1)
	w.awaitMemory()
	if w.take(c) {
		return
	}
	full()
	w.waiting.Add(1)
	defer w.waiting.Add(-1)
	for !w.take(c) {
		if w.makeRoom() {
			continue
		}
		select {
		case <-w.left:
		case <-time.After(c.patience.quiet / leavingShare): // by then somebody may have been unclaimed for long enough
		}
	}
}

func (w *crowd) take(c *conn) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.max > 0 && len(w.conns) >= w.max && !w.over {
		return false
	}
	w.conns[c] = struct{}{}
	return true
}

// giveBack is for a connection that is about to end, or has ended.
func (w *crowd) giveBack(c *conn) {
	w.mu.Lock()
	delete(w.conns, c)
	w.mu.Unlock()
	w.tell()
}

func (w *crowd) tell() {
	select {
	case w.left <- struct{}{}:
	default:
	}
}

// makeRoom ends the connection whose time without a claim has passed first, if there is one.
func (w *crowd) makeRoom() bool {
	c := w.firstFree()
	if c == nil || !c.isFreeAt(w.clock(0)) { // the server may have caught up during the search
		return false
	}
	w.giveBack(c)
	// If too many evicted connections still hold descriptors, this one must not linger.
	mustHangUp := w.max > 0 && int(w.sockets.Load())-w.max > max(w.max/8, 8)
	if mustHangUp {
		c.ended.Store(true)
	}
	if c.Close() != nil && mustHangUp { // it lingers already
		_ = c.duplex.SetReadDeadline(time.Unix(1, 0)) // fails only for a closed connection
	}
	return true
}

func (w *crowd) firstFree() (first *conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	earliest := w.clock(0)
	for c := range w.conns {
		switch {
		case !c.isFreeAt(earliest):
		case c.awaitsServer():
			c.AwaitClaim()
		default:
			first, earliest = c, min(c.freeAt.Load(), earliest)
		}
	}
	return first
}

// isFreeAt reports whether the connection has no claim, and its time for one had passed at that reading of crowd.clock.
func (c *conn) isFreeAt(clock int64) bool {
	isClaimed := c.claims.Load() > 0 && !c.leaving.Load()
	at := c.freeAt.Load()
	return !isClaimed && at > 0 && at <= clock
}

// awaitsServer reports whether the client has sent something that the server has yet to read or parse. On a busy
// machine, that can take longer than the client had for its claim. A client that sends more than a small head, or does
// not read its answers, cannot keep its place in this way.
func (c *conn) awaitsServer() bool {
	if c.leaving.Load() || c.ended.Load() || c.writing.Load() || c.arrival.bytes.Load() > freeArrival {
		return false
	}
	isUnread := rawsocket.ReadableFunc(c.duplex)
	return isUnread() || !c.reading.Load() && c.arrival.bytes.Load() > 0
}

// open lets in whoever waits.
func (w *crowd) open() {
	w.mu.Lock()
	w.over = true
	w.mu.Unlock()
	w.tell()
}

// observe is told by the HTTP server how a connection's state changes. A running handler claims it.
func (w *crowd) observe(of net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		ownConn(of).AwaitClaim()
	case http.StateHijacked:
		ownConn(of).Claim()
	}
}

// In a full listener, these parts of patience.quiet apply to a connection that is new, and to one
// that is leaving. A flood of either must not keep the clients behind it waiting.
const (
	newShare     = 5
	leavingShare = 20
)

var _ place.Place = (*conn)(nil)

// AwaitClaim allows more time with TLS, whose handshake takes round trips.
func (c *conn) AwaitClaim() {
	if c.isTLS {
		c.freeAfter(c.patience.quiet)
	} else {
		c.freeAfter(c.patience.quiet / newShare)
	}
}

func (c *conn) Claim() {
	c.claims.Add(1)
	c.arrival.end()
}

func (c *conn) Unclaim() {
	c.freeAfter(c.patience.quiet) // the next request may be on its way
	c.claims.Add(-1)
}

func (c *conn) Leave() {
	if !c.leaving.Load() {
		c.freeAfter(c.patience.quiet / leavingShare)
		c.leaving.Store(true)
	}
}

func (c *conn) freeAfter(d time.Duration) { c.freeAt.Store(c.crowd.clock(d)) }
