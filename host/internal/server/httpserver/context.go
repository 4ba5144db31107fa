package httpserver

import (
	"bufio"
	"context"
	"errors"
	"net/http"
	"sync"
	"time"
)

// watchDelay is how long a handler waits before its client is watched. Most loads end sooner.
const watchDelay = 100 * time.Millisecond

// requestContext is cancelled when the client disconnects or the request ends. Detecting a
// disconnect takes a goroutine and a read, so it starts only watchDelay after Done is first
// called. A cache hit never waits, and so never calls it.
type requestContext struct {
	conn *conn

	mu          sync.Mutex
	cancelled   bool            // guarded by mu
	bodyPending bool            // guarded by mu: the body's reader still uses the connection
	inner       context.Context // guarded by mu; nil until Done is called
	cancelInner func()          // guarded by mu
	delay       *time.Timer     // guarded by mu; starts the watcher
	watching    chan struct{}   // guarded by mu; closed when the watcher has returned
}

func (*requestContext) Deadline() (time.Time, bool) { return time.Time{}, false }

func (c *requestContext) Done() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inner == nil {
		c.inner, c.cancelInner = context.WithCancel(context.Background())
		if c.cancelled {
			c.cancelInner()
		}
		c.watchLocked()
	}
	return c.inner.Done()
}

func (c *requestContext) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cancelled {
		return context.Canceled
	}
	return nil
}

// Value exposes inner to package context, which then links derived contexts to it without
// starting a goroutine for each.
func (c *requestContext) Value(key any) any {
	if key == http.LocalAddrContextKey {
		return c.conn.socket.LocalAddr()
	}
	if value := c.conn.values.Value(key); value != nil {
		return value
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inner == nil {
		return nil
	}
	return c.inner.Value(key)
}

// bodyRead reports that the whole request body has been read.
func (c *requestContext) bodyRead() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bodyPending = false
	c.watchLocked()
}

// watchLocked schedules the watcher if somebody waits for it and the connection is free.
func (c *requestContext) watchLocked() {
	if c.inner == nil || c.bodyPending || c.delay != nil || c.cancelled {
		return
	}
	c.delay = time.AfterFunc(watchDelay, c.watch)
}

// watch reads the connection until the client disconnects or end interrupts it.
func (c *requestContext) watch() {
	c.mu.Lock()
	if c.cancelled {
		c.mu.Unlock()
		return
	}
	c.watching = make(chan struct{})
	defer close(c.watching)
	setReadTimeout(c.conn.socket, 0) // under the lock, so that it cannot undo end's deadline
	c.mu.Unlock()
	// New input is a pipelined request, which stays in the buffer.
	if _, err := c.conn.in.Peek(c.conn.in.Buffered() + 1); err != nil && !errors.Is(err, bufio.ErrBufferFull) {
		c.cancel()
	}
}

// cancel cancels the context. No watcher starts afterwards; it returns the channel of the
// one that did, or nil.
func (c *requestContext) cancel() (watching <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancelled = true
	if c.inner != nil {
		c.cancelInner()
	}
	if c.delay != nil {
		c.delay.Stop()
	}
	return c.watching
}

// end cancels the context and waits until the watcher no longer uses the connection. It reports
// whether Done has been called.
func (c *requestContext) end() (awaited bool) {
	if watching := c.cancel(); watching != nil {
		_ = c.conn.socket.SetReadDeadline(time.Unix(1, 0)) // if it is closed, the read ends anyway
		<-watching
		c.conn.idleSince = time.Time{}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.inner != nil
}
