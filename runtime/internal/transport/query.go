package transport

import (
	"context"
	"errors"
	"strings"

	"github.com/cocache/cocache/runtime/internal/rediserr"
	"github.com/redis/rueidis"
)

// scanCount is the number of keys that one SCAN examines.
const scanCount = 1000

var globEscaper = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`, `]`, `\]`)

// Query sends one read-only command, without retries. A nil reply is not an error.
func (c *Client) Query(ctx context.Context, op string, build func(rueidis.Builder) rueidis.Completed) (rueidis.RedisMessage, error) {
	return c.query(ctx, op, func(ctx context.Context, conn *Conn) rueidis.RedisResult { return conn.Do(ctx, build(conn.B())) })
}

func (c *Client) query(caller context.Context, op string, send func(context.Context, *Conn) rueidis.RedisResult) (rueidis.RedisMessage, error) {
	ctx, cancel := context.WithTimeout(caller, c.opts.Timeout)
	defer cancel()
	conn, err := c.Usable(ctx)
	if err != nil {
		return rueidis.RedisMessage{}, c.wrap(op, err)
	}
	reply, err := send(ctx, conn).ToMessage()
	if rueidis.IsRedisNil(err) {
		err = nil
	}
	if deadline, _ := ctx.Deadline(); !gaveUp(caller, deadline) {
		c.record(conn, err)
	}
	if err != nil {
		c.reportFailure(err)
		return reply, c.wrap(op, err)
	}
	return reply, nil
}

// ScanSet returns one page of a set's members and the next cursor, as SSCAN does.
func (c *Client) ScanSet(ctx context.Context, key string, cursor uint64, count int) (members []string, next uint64, err error) {
	reply, err := c.Query(ctx, "sscan", func(b rueidis.Builder) rueidis.Completed {
		return b.Sscan().Key(key).Cursor(cursor).Count(int64(count)).Build()
	})
	if err != nil {
		return nil, 0, err
	}
	page, err := reply.AsScanEntry()
	if err != nil {
		return nil, 0, c.wrap("sscan", err)
	}
	return page.Elements, page.Cursor, nil
}

// Scan calls visit with pages of the keys that start with prefix, with the prefix removed. In a
// cluster, an unreachable primary is reported after the others have been scanned.
func (c *Client) Scan(ctx context.Context, prefix string, visit func(keys []string) error) error {
	conn, err := c.Usable(ctx)
	if err != nil {
		return c.wrap("scan", err)
	}
	if !conn.Cluster {
		return c.scanNode(ctx, conn, prefix, visit)
	}
	// rueidis lists a new primary only after a command has been routed to it.
	_, probes, err := c.probePrimaries(ctx, conn, primaryScript)
	if err != nil {
		return c.wrap("scan", err)
	}
	var incomplete error
	for primary, p := range probes {
		if node := conn.Nodes()[primary]; node == nil || isOutage(p.err) {
			incomplete = c.wrap("scan", errors.Join(rediserr.ErrSlotsDown, p.err))
		} else if err := c.scanNode(ctx, node, prefix, visit); err != nil {
			return err
		}
	}
	return incomplete
}

func (c *Client) scanNode(ctx context.Context, node rueidis.Client, prefix string, visit func(keys []string) error) error {
	pattern := globEscaper.Replace(prefix) + "*"
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		reply, err := c.query(ctx, "scan", func(ctx context.Context, _ *Conn) rueidis.RedisResult {
			return node.Do(ctx, node.B().Scan().Cursor(cursor).Match(pattern).Count(scanCount).Build())
		})
		if err != nil {
			return err
		}
		page, err := reply.AsScanEntry()
		if err != nil {
			return c.wrap("scan", err)
		}
		cursor = page.Cursor
		var keys []string
		for _, name := range page.Elements {
			if key, ok := strings.CutPrefix(name, prefix); ok {
				keys = append(keys, key)
			}
		}
		if len(keys) > 0 {
			if err := visit(keys); err != nil {
				return err
			}
		}
	}
	return nil
}
