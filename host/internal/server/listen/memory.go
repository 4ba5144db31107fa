package listen

// This file keeps connections that nobody has claimed from using up the instance's memory.

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/loadmem"
)

const (
	// freeArrival is what a connection may read without a claim before that counts. Beyond maxArrival, the protocols
	// have refused the head, so the bytes are frames that they have not kept.
	freeArrival = 4 << 10
	maxArrival  = maxHeaderBytes + freeArrival
	// arrivalFactor covers the copies of a head while it is parsed.
	arrivalFactor = 4
	smallRead     = 512
	slowReads     = 16
	// claimDelay is how long a connection without room may still be claimed. An HTTP/2 server reads a request's body
	// while its handler is starting.
	claimDelay = 20 * time.Millisecond

	// keptConnections is how many connections a listener keeps, however short memory is.
	keptConnections = 256
	// A new connection waits for memory for at most acceptTries times memoryPause, so that health checks get through.
	acceptTries = 10
	memoryPause = 10 * time.Millisecond
)

// arrival is what a connection has read since it was last claimed, which is usually the head of a request.
type arrival struct {
	bytes     atomic.Int64
	slowReads atomic.Int32                       // that remain after SlowDown
	cancel    atomic.Pointer[context.CancelFunc] // set while Read waits for memory

	mu       sync.Mutex // held during that wait
	memory   loadmem.Reservation
	deadline time.Time // of all waits for one head
}

// AnonymousShare implements place.Place.
func (c *conn) AnonymousShare() loadmem.Share { return loadmem.Share{Budget: c.crowd.memory} }

// admitArrival precedes each read. It waits until there is room for what has arrived, or until that has found an owner.
func (c *conn) admitArrival() error {
	a := &c.arrival
	bytes := min(a.bytes.Load(), maxArrival)
	if bytes <= freeArrival {
		return nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cancel.Store(&cancel)
	more := arrivalFactor*bytes - a.memory.Bytes()
	if more <= 0 || a.bytes.Load() <= freeArrival || c.claims.Load() > 0 || c.closing.Load() {
		return nil
	}
	if a.memory.Bytes() == 0 { // after the header timeout, the server would answer as if the head were malformed
		a.deadline = time.Now().Add(c.patience.header / 2)
	}
	waiting, stop := context.WithDeadline(ctx, a.deadline)
	defer stop()
	if err := a.memory.Grow(waiting, c.AnonymousShare(), more); err != nil && wait.Sleep(ctx, claimDelay) {
		return err
	}
	return nil
}

// SlowDown implements place.Place.
func (c *conn) SlowDown() { c.arrival.slowReads.Store(slowReads) }

// countArrival follows each read.
func (c *conn) countArrival(bytes int) {
	if c.claims.Load() == 0 {
		c.arrival.bytes.Add(int64(bytes))
	}
}

// pauseArrival delays large reads above the ceiling and after SlowDown, because an HTTP/2 server parses hundreds of heads
// before their requests can be refused.
func (c *conn) pauseArrival(bytes int) {
	a := &c.arrival
	if bytes > smallRead && (a.slowReads.Load() > 0 && a.slowReads.Add(-1) >= 0 || c.crowd.memory.Level() == loadmem.Exhausted) {
		time.Sleep(memoryPause)
	}
}

// end is called when the connection is claimed or closed.
func (a *arrival) end() {
	if a.bytes.Swap(0) <= freeArrival {
		return
	}
	if cancel := a.cancel.Load(); cancel != nil {
		(*cancel)()
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.memory.Release()
}

// awaitMemory precedes a new connection. While memory is short, that replaces unclaimed ones. Above the ceiling, it waits.
func (w *crowd) awaitMemory() {
	for range acceptTries {
		level := w.memory.Level()
		if level == loadmem.Ample {
			return
		}
		for range 2 {
			if w.count() > keptConnections {
				w.makeRoom()
			}
		}
		if level == loadmem.Short {
			return
		}
		time.Sleep(memoryPause)
	}
}

func (w *crowd) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.conns)
}
