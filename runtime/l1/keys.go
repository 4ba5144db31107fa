package l1

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/frame"
	"github.com/redis/rueidis"
)

// keysPerScan is how many keys of Redis one step of a scan looks at.
const keysPerScan = 1000

// EachKey hands out the keys that the namespace has in Redis, some at a time, until
// visit fails or ctx ends. Those that are there all the time come at least once; visit may
// remove them. In a cluster one whose slot moves meanwhile may be missed, and a master that
// does not answer is an error once the others are done.
func (n *Namespace) EachKey(ctx context.Context, visit func(keys []string) error) error {
	conn := n.client.conn.Load()
	if why := n.client.unsendable(ctx, conn); why != nil {
		return failure("scan", why)
	}
	if !conn.cluster {
		return n.scan(ctx, conn, conn, visit)
	}
	all, err := n.client.shards(ctx, conn) // the library knows of a new master only once it was sent there
	if err != nil {
		return failure("scan", err)
	}
	var missed error
	for master, err := range n.client.tryEach(ctx, conn, clockScript, n.client.probes(all)) {
		if node := conn.Nodes()[master]; node == nil || unanswered(err) {
			missed = failure("scan", errors.Join(errNotWhole, err))
		} else if err := n.scan(ctx, conn, node, visit); err != nil {
			return err
		}
	}
	return missed
}

// scan hands out what one server has.
func (n *Namespace) scan(ctx context.Context, conn *connection, node rueidis.Client, visit func(keys []string) error) error {
	pattern := literally(n.prefix) + "*"
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		m, err := n.client.askNode(ctx, conn, node, "scan", func(b rueidis.Builder) rueidis.Completed {
			return b.Scan().Cursor(cursor).Match(pattern).Count(keysPerScan).Build()
		})
		if err != nil {
			return err
		}
		page, err := m.AsScanEntry()
		if err != nil {
			return failure("scan", err)
		}
		cursor = page.Cursor
		if keys := n.own(page.Elements); len(keys) > 0 {
			if err := visit(keys); err != nil {
				return err
			}
		}
	}
	return nil
}

// own are the namespace's keys among those of Redis, whatever its pattern let through.
func (n *Namespace) own(full []string) []string {
	var keys []string
	for _, name := range full {
		if key, ok := strings.CutPrefix(name, n.prefix); ok {
			keys = append(keys, key)
		}
	}
	return keys
}

// literally is a pattern that matches text alone.
func literally(text string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`, `]`, `\]`).Replace(text)
}

// TellReset has every instance drop all its copies, this one included.
func (n *Namespace) TellReset(ctx context.Context) error {
	number, _, _, _ := n.sender.Announcement(time.Now())
	return n.client.publish(ctx, n.channel, string(frame.AppendReset(nil, n.node, number)))[0]
}
