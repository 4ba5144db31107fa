package l1

import (
	"context"

	"github.com/cocache/cocache/runtime/internal/transport"
)

// ScanPage returns some of the namespace's Redis keys, whatever they hold, and the cursor of the
// next page. An iteration starts and ends with cursor 0, and any instance can continue it. count
// is a hint, as in Redis; limit is the largest page that the caller wants.
func (n *Namespace) ScanPage(ctx context.Context, cursor uint64, count, limit int) (keys []string, next uint64, err error) {
	return n.client.redis.ScanPage(ctx, transport.PageRequest{Prefix: n.prefix, Cursor: cursor, Count: count, Limit: limit})
}

// SetSizes returns the number of members of each key. It is below 1 for a key that is not a set.
func (n *Namespace) SetSizes(ctx context.Context, keys []string) ([]int64, error) {
	return transport.SetSizes(ctx, n.client.redis, n.keys(keys...))
}
