package l1

import (
	"context"
	"strings"
)

// unfitError is the caller's, about a server that will not do.
type unfitError struct{ error }

func (e unfitError) Unwrap() error { return e.error }

// accept asks each server for its maxmemory-policy, and the caller whether it will do. A
// server that does not tell is taken. One that does not answer now, as one of a cluster may, is
// asked when Redis is back.
func (c *Client) accept(ctx context.Context, conn *connection) error {
	if c.opts.Accept == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.opts.CommandTimeout)
	defer cancel()
	for _, node := range conn.Nodes() {
		info, err := node.Do(ctx, node.B().Info().Section("memory").Build()).ToString()
		if unanswered(err) {
			continue
		}
		_, rest, told := strings.Cut(info, "maxmemory_policy:")
		if !told {
			c.opts.Logger.Warn("Redis does not report its maxmemory-policy; make sure that it does not evict keys without a TTL", "error", err)
			continue
		}
		policy, _, _ := strings.Cut(rest, "\r")
		if err := c.opts.Accept(policy); err != nil {
			return unfitError{err}
		}
	}
	return nil
}

// reviewSoon has the servers accepted anew: the library connects again by itself, perhaps
// to one that was started with other settings. Connections that are made together are
// one occasion.
func (c *Client) reviewSoon() {
	if c.opts.Accept == nil || c.conn.Load() == nil || !c.review.CompareAndSwap(false, true) {
		return
	}
	c.background(func(ctx context.Context) {
		if !wait(ctx, firstRetry) {
			return
		}
		c.review.Store(false)
		if err := c.accept(ctx, c.conn.Load()); err != nil && c.breaker.record(false, true) {
			c.opts.Logger.Error("the Redis maxmemory-policy can evict store data; continuing without Redis", "error", err)
			c.recover(ctx)
		}
	})
}
