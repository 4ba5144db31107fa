package l1

import (
	"context"
	"slices"
	"strings"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/rediserr"
	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/redis/rueidis"
)

// A key's size for storage quotas is its name and content, plus these allowances for Redis's own
// data structures.
const (
	keyOverhead    = 64
	memberOverhead = 32
)

// wrongType is the result of a numberQuery on a key of another type.
const wrongType = -1

// membersPerPage is the COUNT of the SSCAN commands that measure a set.
const membersPerPage = 1000

func keySize(name string, content int64) int64 { return keyOverhead + int64(len(name)) + content }

func membersSize(list []string) int64 { return int64(length(list) + len(list)*memberOverhead) }

// SizeOf returns the bytes that f would count toward a storage quota. A sealed entry has a digest.
// Tags that have no ID yet count as new keys, although they may exist.
func (n *Namespace) SizeOf(key string, f Fill, sealed bool) int64 {
	e, err := n.encode(f, entry.Token{}, sealed)
	if err != nil {
		return 0 // the write fails with the same error
	}
	empty, _ := entry.Tail(0, entry.Token{}, entry.Body{Codec: f.Body.Codec}) // valid, since f is
	size := keySize(n.prefix+key, int64(entry.HeaderSize+len(e.tail)-len(empty)))
	for _, w := range f.Body.Validity.Witnesses.List() {
		if w.Tag && w.ID == "" { // the ID will be stored in the entry and in the tag's key
			size += keySize(n.client.tagKey(w.Namespace, w.Name), 2*int64(len(entry.Token{})))
		}
	}
	return size
}

// Sizes returns the bytes that each key now counts toward a storage quota, 0 for a missing key.
func (n *Namespace) Sizes(ctx context.Context, keys []string) ([]int64, error) {
	return n.client.sizes(ctx, n.keys(keys...))
}

// ReplaceGrowth returns the bytes by which Replace would grow a set. It is negative if the set would shrink.
func (s Sets) ReplaceGrowth(ctx context.Context, key string, list []string) (int64, error) {
	before, err := s.client.sizes(ctx, s.keys(key))
	if err != nil {
		return 0, err
	}
	return keySize(s.prefix+key, membersSize(distinct(list))) - before[0], nil
}

// AddGrowth returns the bytes by which Add would grow a set.
func (s Sets) AddGrowth(ctx context.Context, key string, list []string) (int64, error) {
	name := s.prefix + key
	list = distinct(list)
	queries := []numberQuery{{op: "scard", key: name}}
	for _, member := range list {
		queries = append(queries, numberQuery{op: "sismember", key: name, member: member})
	}
	replies, err := s.client.numbers(ctx, queries)
	if err != nil {
		return 0, err
	}
	var growth int64
	if replies[0] <= 0 {
		growth = keySize(name, 0)
	}
	for i, present := range replies[1:] {
		if present != 1 {
			growth += membersSize(list[i : i+1])
		}
	}
	return growth, nil
}

func distinct(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// MeasureStorage scans Redis once and returns the bytes that each of the namespaces stores, in its
// entries and in its hidden keys ("namespace!…"). It calls pause after each page of keys, and stops
// if that fails. Keys that change during the scan may or may not be counted.
func (c *Client) MeasureStorage(ctx context.Context, namespaces []string, pause func() error) (map[string]int64, error) {
	totals := make(map[string]int64, len(namespaces))
	for _, name := range namespaces {
		totals[name] = 0
	}
	prefix := c.opts.KeyPrefix + "{}"
	err := c.redis.Scan(ctx, prefix, func(keys []string) error {
		var names, owners []string
		for _, key := range keys {
			owner := key[:max(strings.IndexAny(key, ":!"), 0)]
			if _, wanted := totals[owner]; wanted {
				names, owners = append(names, prefix+key), append(owners, owner)
			}
		}
		sizes, err := c.sizes(ctx, names)
		if err != nil {
			return err
		}
		for i, size := range sizes {
			totals[owners[i]] += size
		}
		return pause()
	})
	return totals, err
}

// sizes measures strings and sets by their full names. It does not use MEMORY USAGE, which would
// need another ACL rule and cannot be predicted before a write.
func (c *Client) sizes(ctx context.Context, names []string) ([]int64, error) {
	queries := make([]numberQuery, len(names))
	for i, name := range names {
		queries[i] = numberQuery{op: "strlen", key: name}
	}
	sizes, err := c.numbers(ctx, queries)
	if err != nil {
		return nil, err
	}
	for i, name := range names {
		if sizes[i] == wrongType {
			if sizes[i], err = c.setSize(ctx, name); err != nil {
				return nil, err
			}
		}
		if sizes[i] > 0 {
			sizes[i] = keySize(name, sizes[i])
		}
	}
	return sizes, nil
}

// setSize returns the size of a set's members, or 0 if the key is not a set.
func (c *Client) setSize(ctx context.Context, name string) (size int64, err error) {
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		reply, err := c.redis.Query(ctx, "sscan", func(b rueidis.Builder) rueidis.Completed {
			return b.Sscan().Key(name).Cursor(cursor).Count(membersPerPage).Build()
		})
		if classify(err).WrongType {
			return 0, nil
		} else if err != nil {
			return 0, err
		}
		page, err := reply.AsScanEntry()
		if err != nil {
			return 0, failure("sscan", err)
		}
		size, cursor = size+membersSize(page.Elements), page.Cursor
	}
	return size, nil
}

// numberQuery is a STRLEN, SCARD or SISMEMBER command.
type numberQuery struct{ op, key, member string }

func (q numberQuery) Op() string     { return q.op }
func (q numberQuery) Key() string    { return q.key }
func (q numberQuery) ReadOnly() bool { return true }

func (q numberQuery) build(b rueidis.Builder) rueidis.Completed {
	switch q.op {
	case "scard":
		return b.Scard().Key(q.key).Build()
	case "sismember":
		return b.Sismember().Key(q.key).Member(q.member).Build()
	}
	return b.Strlen().Key(q.key).Build()
}

// numbers pipelines queries and returns their results, or the first error.
func (c *Client) numbers(ctx context.Context, queries []numberQuery) ([]int64, error) {
	all := make([]int64, 0, len(queries))
	for trip := range slices.Chunk(queries, keysPerTrip) {
		results, errs := transport.Do(ctx, c.redis, 0, trip, sendNumberQueries)
		for _, err := range errs {
			if err != nil {
				return nil, err
			}
		}
		all = append(all, results...)
	}
	return all, nil
}

func sendNumberQueries(ctx context.Context, conn *transport.Conn, queries []numberQuery) ([]int64, []error) {
	commands := make(rueidis.Commands, len(queries))
	for i, q := range queries {
		commands[i] = q.build(conn.B())
	}
	results, errs := make([]int64, len(queries)), make([]error, len(queries))
	for i, reply := range conn.DoMulti(ctx, commands...) {
		if results[i], errs[i] = reply.AsInt64(); rediserr.Classify(errs[i]).WrongType {
			results[i], errs[i] = wrongType, nil
		}
	}
	return results, errs
}
