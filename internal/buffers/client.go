package buffers

import (
	"context"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/net/sendfile"
)

// A client has stalled if writes have waited for MaxStall, and it has taken less than progress bytes meanwhile.
const (
	MaxStall      = 3 * time.Second
	progress      = 64 << 10
	watchInterval = MaxStall / 6
	piece         = 256 << 10 // of one write
)

// Client is where answers are written: an HTTP response, or a Redis connection.
type Client struct {
	// Anonymous is set for the visitor of a route.
	Anonymous bool
	Conn      Conn
	// Shared is set if other answers use Conn at the same time, as HTTP/2 streams do.
	Shared SharedConn

	writing atomic.Bool
	written atomic.Int64
}

// Conn is the connection of a Client. It must be safe for use during a write.
type Conn interface {
	// SetWriteDeadline gets a time in the past to cut the client off.
	SetWriteDeadline(time.Time) error
	// Acknowledged returns the bytes that have reached the client, or 0 if that is unknown. Writes show
	// progress only in steps of megabytes, because the kernel lets them wait until much of its buffer is free.
	Acknowledged() int64
	// LimitBuffering is called for a further reader of a large value.
	// The value counts once, but the kernel would copy megabytes of it for each.
	LimitBuffering()
}

// SharedConn is a connection whose progress may be that of other answers.
type SharedConn interface {
	// Unacknowledged returns the bytes that were written and have not reached the client, or 0 if that is unknown.
	Unacknowledged() int64
}

type clientKey struct{}

// WithClient returns the context of a connection that writes through c.
func WithClient(ctx context.Context, c *Client) context.Context {
	return context.WithValue(ctx, clientKey{}, c)
}

// ClientOf returns the Client of a context, or nil.
func ClientOf(ctx context.Context) *Client {
	c, _ := ctx.Value(clientKey{}).(*Client)
	return c
}

// Write writes to the client through w, and records its progress.
func (c *Client) Write(w io.Writer, p []byte) (written int, err error) {
	c.writing.Store(true)
	defer c.writing.Store(false)
	size := piece
	if c.Shared != nil { // only a finished write shows that the client has let this stream go on
		size = progress
	}
	for {
		n, err := w.Write(p[written:min(written+size, len(p))])
		written += n
		c.written.Add(int64(n))
		if err != nil || written == len(p) {
			return written, err
		}
	}
}

// SendFile is [sendfile.To], and records the client's progress.
func (c *Client) SendFile(w io.Writer, file *os.File, n int64) (int64, error) {
	c.writing.Store(true)
	defer c.writing.Store(false)
	sent, err := sendfile.To(w, file, min(n, piece))
	c.written.Add(sent)
	return sent, err
}

// watch follows the client of an answer that has room.
type watch struct {
	timer                 *time.Timer
	since                 time.Time // of the client's last progress
	written, acknowledged int64     // by then
	end                   int64     // the position in a shared connection after the client's last write
}

func (w *watch) stop() {
	if w.timer != nil {
		w.timer.Stop()
	}
}

func (h *Holder) startWatchLocked() {
	if h.client != nil && h.watch.timer == nil {
		h.watch = watch{timer: time.AfterFunc(watchInterval, h.checkClient), since: time.Now(), written: h.client.written.Load()}
	}
}

// checkClient is rule 5.
func (h *Holder) checkClient() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ended {
		return
	}
	w := &h.watch
	written := h.client.written.Load()
	acknowledged := h.client.Conn.Acknowledged()
	idle := h.room == nil || !h.client.writing.Load()
	if shared := h.client.Shared; shared != nil {
		if idle || written != w.written || w.end == 0 {
			w.end = acknowledged + shared.Unacknowledged()
		}
		acknowledged = min(acknowledged, w.end) // what follows belongs to other streams
	}
	switch {
	case idle || max(written-w.written, acknowledged-w.acknowledged) >= progress:
		w.since = time.Now()
		w.written = written
		w.acknowledged = acknowledged
	case time.Since(w.since) >= MaxStall && h.share.Budget.evict(h.room):
		_ = h.client.Conn.SetWriteDeadline(time.Unix(1, 0)) // fails only if it is closed already
		h.share.Budget.observe(h.share.Tenant, CutOff)
	}
	w.timer.Reset(watchInterval)
}
