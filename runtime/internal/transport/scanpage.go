package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/cocache/cocache/runtime/internal/rediserr"
	"github.com/cocache/cocache/runtime/internal/topology"
	"github.com/redis/rueidis"
)

// A page cursor has a position above nodeBits bits of node index. The position is that node's own
// SCAN cursor, unless the index is byHash. Cursors stay small, because some clients parse them as
// floating-point numbers.
const (
	nodeBits     = 10
	positionBits = 44

	// byHash marks the cursors of a server that ignores COUNT and returns all keys at once, as the
	// embedded store does. The position is then the lowest key hash that is still to be returned,
	// which unlike an offset stays valid when keys are deleted.
	byHash = 1<<nodeBits - 1
)

// PageRequest asks for one page of the keys that start with Prefix.
type PageRequest struct {
	Prefix string
	Cursor uint64 // 0, or the result of the previous page
	Count  int    // how many keys of the whole database to examine
	Limit  int    // the largest page that the caller wants
}

// ScanPage returns one page of keys without their prefix, and the next cursor, which is 0 after the
// last page. It keeps no state. A cluster's primaries are scanned in the order of their slots.
func (c *Client) ScanPage(ctx context.Context, r PageRequest) (keys []string, next uint64, err error) {
	index, position := r.Cursor&byHash, r.Cursor>>nodeBits
	if index == byHash {
		err := c.Scan(ctx, r.Prefix, func(page []string) error {
			keys = append(keys, page...)
			return nil
		})
		if err != nil {
			return nil, 0, err
		}
		keys, next = pageByHash(keys, position, r.Limit)
		return keys, next, nil
	}
	nodes, err := c.primaries(ctx)
	if err != nil {
		return nil, 0, c.wrap("scan", err)
	}
	if index >= uint64(len(nodes)) { // the cluster has shrunk, or the cursor is not ours
		return nil, 0, nil
	}
	count := max(min(r.Count, r.Limit/2), 1) // Redis completes its last bucket, so it can exceed COUNT
	keys, position, err = c.scanOnce(ctx, nodes[index], r.Prefix, position, count)
	switch {
	case err != nil:
		return nil, 0, err
	case position>>positionBits != 0:
		return nil, 0, c.wrap("scan", fmt.Errorf("the server's cursor %d exceeds %d bits", position, positionBits))
	case position != 0:
		return keys, position<<nodeBits | index, nil
	case index+1 < uint64(len(nodes)):
		return keys, index + 1, nil
	case r.Cursor == 0:
		keys, next = pageByHash(keys, 0, r.Limit)
	}
	return keys, next, nil
}

func (c *Client) scanOnce(ctx context.Context, node rueidis.Client, prefix string, cursor uint64, count int) (keys []string, next uint64, err error) {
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
	for _, name := range page.Elements {
		if key, ok := strings.CutPrefix(name, prefix); ok {
			keys = append(keys, key)
		}
	}
	return keys, page.Cursor, nil
}

// primaries returns a client for each primary, in the order of their first slots.
func (c *Client) primaries(ctx context.Context) ([]rueidis.Client, error) {
	conn, err := c.Usable(ctx)
	if err != nil {
		return nil, err
	}
	if !conn.Cluster {
		return []rueidis.Client{conn}, nil
	}
	slots, err := topology.FetchSlots(ctx, conn, c.opts.Timeout)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(slots, func(a, b topology.SlotRange) int { return cmp.Compare(a.First, b.First) })
	var nodes []rueidis.Client
	known, seen := conn.Nodes(), map[string]bool{}
	for _, r := range slots {
		if seen[r.Primary] {
			continue
		}
		if known[r.Primary] == nil { // rueidis lists a new primary only after a command has been routed to it
			_, _, err := c.probePrimaries(ctx, conn, primaryScript)
			if known = conn.Nodes(); known[r.Primary] == nil {
				return nil, errors.Join(rediserr.ErrSlotsDown, err)
			}
		}
		nodes, seen[r.Primary] = append(nodes, known[r.Primary]), true
	}
	return nodes, nil
}

// pageByHash returns about limit keys with the lowest hashes from the given one on. Keys with equal
// hashes stay on one page.
func pageByHash(all []string, from uint64, limit int) (keys []string, next uint64) {
	type hashed struct {
		key  string
		hash uint64
	}
	var rest []hashed
	for _, key := range all {
		if hash := uint64(crc32.ChecksumIEEE([]byte(key))); hash >= from {
			rest = append(rest, hashed{key, hash})
		}
	}
	slices.SortFunc(rest, func(a, b hashed) int { return cmp.Compare(a.hash, b.hash) })
	for i, h := range rest {
		if i >= max(limit, 1) && h.hash != rest[i-1].hash {
			return keys, h.hash<<nodeBits | byHash
		}
		keys = append(keys, h.key)
	}
	return keys, 0
}
