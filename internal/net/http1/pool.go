package http1

import (
	"context"
	"slices"
	"time"
)

// checkInterval is how long a connection that the server has closed may stay in the pool.
const checkInterval = time.Second

// dial is a connection that is being opened for a request. The request takes another one if that
// becomes idle first, and the new one then goes to the pool.
type dial struct {
	address  string
	mayReuse bool
	cancel   context.CancelFunc

	settled bool          // guarded by Client.mu
	done    chan struct{} // closed once the request has its conn or err
	conn    *conn
	err     error
}

// settleLocked gives the request its outcome. It reports false if that has one already.
func (d *dial) settleLocked(conn *conn, err error) bool {
	if d.settled {
		return false
	}
	d.settled, d.conn, d.err = true, conn, err
	close(d.done)
	return true
}

// acquire returns a connection for one request.
func (c *Client) acquire(ctx context.Context, address string, mayReuse bool) (*conn, error) {
	for ctx.Err() == nil {
		conn, d := c.takeOrDial(ctx, address, mayReuse)
		if d != nil {
			c.await(ctx, d)
			if d.err != nil {
				return nil, d.err
			}
			conn = d.conn
		}
		if !conn.pooled || !conn.hasInput() {
			return conn, nil
		}
		conn.close()
	}
	return nil, context.Cause(ctx)
}

// takeOrDial returns either an idle connection or a dial that it has started.
func (c *Client) takeOrDial(ctx context.Context, address string, mayReuse bool) (*conn, *dial) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.draining = false
	for i, conn := range slices.Backward(c.idle) {
		if mayReuse && conn.address == address {
			c.idle = slices.Delete(c.idle, i, i+1)
			return conn, nil
		}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	d := &dial{address: address, mayReuse: mayReuse, cancel: cancel, done: make(chan struct{})}
	c.dials = append(c.dials, d)
	go c.connect(ctx, d)
	return nil, d
}

func (c *Client) connect(ctx context.Context, d *dial) {
	defer d.cancel()
	var conn *conn
	socket, err := c.Dial(ctx, "tcp", d.address)
	if err == nil {
		conn = newConn(c, d.address, socket)
	}
	c.mu.Lock()
	c.dials = slices.DeleteFunc(c.dials, func(other *dial) bool { return other == d })
	taken := d.settleLocked(conn, err)
	c.mu.Unlock()
	if !taken && err == nil {
		c.release(conn)
	}
}

// await returns once d is settled.
func (c *Client) await(ctx context.Context, d *dial) {
	select {
	case <-d.done:
	case <-ctx.Done():
		c.mu.Lock()
		defer c.mu.Unlock()
		d.settleLocked(nil, context.Cause(ctx))
	}
}

// release gives up a connection that can take another request.
func (c *Client) release(conn *conn) {
	conn.pooled, conn.idleSince = true, time.Now()
	if !c.keep(conn) {
		conn.close()
	}
}

// keep passes conn to a waiting request, or else to the pool. It reports false if neither takes it.
func (c *Client) keep(conn *conn) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.yielding {
		c.yielding = false
		return false
	}
	for _, d := range c.dials {
		if d.mayReuse && d.address == conn.address && d.settleLocked(conn, nil) {
			return true
		}
	}
	if c.draining || len(c.idle) >= c.MaxIdle {
		return false
	}
	c.idle = append(c.idle, conn)
	c.scheduleCheckLocked()
	return true
}

func (c *Client) scheduleCheckLocked() {
	if !c.checking && len(c.idle) > 0 {
		c.checking = true
		time.AfterFunc(checkInterval, c.checkIdle)
	}
}

// checkIdle closes the idle connections that have expired, or that the server has closed.
func (c *Client) checkIdle() {
	var kept, ended []*conn
	c.mu.Lock()
	for _, conn := range c.idle {
		if time.Since(conn.idleSince) > c.IdleTimeout-checkInterval || conn.hasInput() {
			ended = append(ended, conn)
		} else {
			kept = append(kept, conn)
		}
	}
	c.idle, c.checking = kept, false
	c.scheduleCheckLocked()
	c.mu.Unlock()
	for _, conn := range ended {
		conn.close()
	}
}

// CloseNext closes the next connection whose response ends, even if a request is waiting for one.
func (c *Client) CloseNext() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.yielding = true
}

// CloseIdleConnections closes the idle connections, and those that become idle before the next request.
// It also cancels the dials that no request waits for.
func (c *Client) CloseIdleConnections() {
	c.mu.Lock()
	idle := c.idle
	c.idle, c.draining = nil, true
	for _, d := range c.dials {
		if d.settled {
			d.cancel()
		}
	}
	c.mu.Unlock()
	for _, conn := range idle {
		conn.close()
	}
}
