package transport

// This file keeps a value that exceeds proto-max-bulk-len from Redis, which would close the connection under all its commands.

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/cocache/cocache/internal/units"
)

const (
	// LowestStringLimit is the least proto-max-bulk-len that Redis accepts, in bytes.
	LowestStringLimit = 1 << 20
	// stringLimitMaxAge is how long a lowered limit can go unnoticed. A raised one is noticed at once.
	stringLimitMaxAge = time.Minute
)

// stringLimit is the server's answer to a request for proto-max-bulk-len.
type stringLimit struct {
	bytes  int64 // 0 if the server hides it
	readAt time.Time
}

// isHidden is final, because each further request would be a denied command in the server's ACL log and metrics.
func (l *stringLimit) isHidden() bool { return l != nil && l.bytes == 0 }

func (l *stringLimit) allows(size int) bool { return l.isHidden() || int64(size) <= l.bytes }

// stringLimitError stands for the server's rejection of a value.
type stringLimitError struct{ size, limit int64 }

func (e stringLimitError) Error() string {
	return fmt.Sprintf("the entry has %d bytes, but Redis accepts only %s (proto-max-bulk-len); raise that, or lower limits.max-value-bytes",
		e.size, units.SizeText(e.limit))
}

// CheckStringSize returns an error if the server reports that it accepts no string of that size.
// In a cluster, one node speaks for all.
func (conn *Conn) CheckStringSize(ctx context.Context, size int) error {
	c := conn.owner
	known := c.stringLimit.Load()
	if size <= LowestStringLimit || c.opts.Dial != nil || known.isHidden() {
		return nil
	}
	if known != nil && known.allows(size) && time.Since(known.readAt) < stringLimitMaxAge {
		return nil
	}
	if limit := c.readStringLimit(ctx); limit != nil && !limit.allows(size) {
		return stringLimitError{int64(size), limit.bytes}
	}
	return nil
}

// readStringLimit returns nil if the server does not answer. It leaves the caller time for its own command.
func (c *Client) readStringLimit(ctx context.Context) *stringLimit {
	const name = "proto-max-bulk-len"
	conn := c.Conn() // which no large transfer delays
	if conn == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.opts.Timeout/2)
	defer cancel()
	settings, err := conn.Do(ctx, conn.B().ConfigGet().Parameter(name).Build()).AsStrMap()
	if ClassOf(err).Unreached() {
		return nil
	}
	bytes, _ := strconv.ParseInt(settings[name], 10, 64) // 0 if CONFIG is forbidden
	limit := &stringLimit{bytes, time.Now()}
	c.stringLimit.Store(limit)
	return limit
}

// SuspectStringSize logs the likely cause if the connection has broken under a string of that size,
// and the server hides its limit. It logs only once.
func (conn *Conn) SuspectStringSize(size int, err error) {
	c := conn.owner
	if size > LowestStringLimit && c.stringLimit.Load().isHidden() && ClassOf(err).Disconnected {
		c.stringLimitLog.Do(func() {
			c.opts.Logger.Warn("Redis closed the connection while it received a large value; "+
				"check that its proto-max-bulk-len is above limits.max-value-bytes", "bytes", size, "error", err)
		})
	}
}
