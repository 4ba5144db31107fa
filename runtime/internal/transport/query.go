package transport

import (
	"context"
	"slices"
	"strings"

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

// Scan calls visit with pages of the keys that start with prefix, with the prefix removed. It walks
// each primary once, so a migration or a failover can make it miss or repeat keys. Use a Scanner if
// no key may be missed.
func (c *Client) Scan(ctx context.Context, prefix string, visit func(keys []string) error) error {
	nodes, err := c.primaries(ctx)
	if err != nil {
		return c.wrap("scan", err)
	}
	for _, node := range nodes {
		if err := c.scanNode(ctx, node, prefix, func(names []string) error { return visit(trimPrefix(names, prefix)) }); err != nil {
			return err
		}
	}
	return nil
}

// scanNode calls visit with pages of the whole names of one server's keys that start with prefix.
func (c *Client) scanNode(ctx context.Context, node rueidis.Client, prefix string, visit func(names []string) error) error {
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		names, next, err := c.scanOnce(ctx, node, prefix, cursor, scanCount)
		if err == nil && len(names) > 0 {
			err = visit(names)
		}
		if err != nil {
			return err
		}
		cursor = next
	}
	return nil
}

// scanOnce sends one SCAN and returns whole key names.
func (c *Client) scanOnce(ctx context.Context, node rueidis.Client, prefix string, cursor uint64, count int) (names []string, next uint64, err error) {
	reply, err := c.query(ctx, "scan", func(ctx context.Context, _ *Conn) rueidis.RedisResult {
		return node.Do(ctx, node.B().Scan().Cursor(cursor).Match(globEscaper.Replace(prefix)+"*").Count(int64(count)).Build())
	})
	if err != nil {
		return nil, 0, err
	}
	page, err := reply.AsScanEntry()
	if err != nil {
		return nil, 0, c.wrap("scan", err)
	}
	return slices.DeleteFunc(page.Elements, func(name string) bool { return !strings.HasPrefix(name, prefix) }), page.Cursor, nil
}

func trimPrefix(names []string, prefix string) []string {
	for i, name := range names {
		names[i] = name[len(prefix):]
	}
	return names
}
