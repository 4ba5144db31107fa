package listen

import (
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// crowd is the connections that are open. While somebody waits for a place, answers end
// their connections, and so does a moment without a request: places go round.
type crowd struct {
	max     int // places; 0: any number
	waiting atomic.Int32
	sockets atomic.Int32   // open descriptors, including those of evicted connections
	left    chan struct{}  // a place was given back
	all     sync.WaitGroup // of those without a place too

	mu    sync.Mutex
	conns map[*conn]struct{} // guarded by mu: who has a place
	over  bool               // guarded by mu: nobody waits any more
}

func newCrowd(max int) *crowd {
	return &crowd{max: max, left: make(chan struct{}, 1), conns: map[*conn]struct{}{}}
}

// enter returns when there is a place for a connection. It calls full before it waits.
func (w *crowd) enter(c *conn, full func()) {
	w.sockets.Add(1)
	w.all.Add(1)
	if w.take(c) {
		return
	}
	full()
	w.waiting.Add(1)
	defer w.waiting.Add(-1)
	for !w.take(c) {
		if w.makeRoom(c.patience.quiet) {
			continue
		}
		select {
		case <-w.left:
		case <-time.After(c.patience.quiet): // by then somebody may have been idle for long enough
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

// makeRoom ends the longest idle connection, if there is one that has been so for a
// while: a request may be on its way to the others.
func (w *crowd) makeRoom(while time.Duration) bool {
	c := w.longestIdle(time.Now().Add(-while))
	if c == nil {
		return false
	}
	w.giveBack(c)
	if w.max > 0 && int(w.sockets.Load())-w.max > max(w.max/8, 8) {
		c.ended.Store(true) // too many evicted connections still hold descriptors: close without lingering
	}
	_ = c.Close() // fails only for one that has ended itself
	return true
}

func (w *crowd) longestIdle(before time.Time) (longest *conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	since := before.UnixNano()
	for c := range w.conns {
		if idle := c.idle.Load(); idle > 0 && idle <= since {
			longest, since = c, idle
		}
	}
	return longest
}

// open lets in whoever waits.
func (w *crowd) open() {
	w.mu.Lock()
	w.over = true
	w.mu.Unlock()
	w.tell()
}

// observe is told by the HTTP server which connections have a request. One whose first
// request has not come is idle too.
func (w *crowd) observe(of net.Conn, state http.ConnState) {
	switch c := ownConn(of); state {
	case http.StateActive:
		c.idle.Store(0)
	case http.StateNew, http.StateIdle:
		c.idle.Store(time.Now().UnixNano())
	}
}
