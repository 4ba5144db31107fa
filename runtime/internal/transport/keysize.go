package transport

// This file measures the bytes that Redis keys count toward a storage quota.

import (
	"context"
	"slices"
	"strings"

	"github.com/redis/rueidis"
)

// A key's size for storage quotas is its name and content, plus these allowances for Redis's own
// data structures.
const (
	keyOverhead    = 64
	memberOverhead = 32
)

// logSuffix follows a namespace's name in the key of its log of invalidations, which the service writes.
const logSuffix = "!invalidations"

// wrongType is the result of a numberQuery on a key of another type.
const wrongType = -1

// membersPerPage is the COUNT of the SSCAN commands that measure a set.
const membersPerPage = 1000

// KeySize returns the size of a key with the given number of content bytes.
func KeySize(name string, content int64) int64 { return keyOverhead + int64(len(name)) + content }

func membersSize(list []string) int64 {
	return int64(Length(list) + len(list)*memberOverhead)
}

// ReplaceGrowth returns the bytes by which a key would grow if it became a set of these members.
func ReplaceGrowth(ctx context.Context, client *Client, name string, list []string) (int64, error) {
	before, err := MeasureKeys(ctx, client, []string{name})
	if err != nil {
		return 0, err
	}
	return KeySize(name, membersSize(distinct(list))) - before[0], nil
}

// AddGrowth returns the bytes by which a set would grow if these members were added.
func AddGrowth(ctx context.Context, client *Client, name string, list []string) (int64, error) {
	list = distinct(list)
	queries := []numberQuery{{op: "scard", key: name}}
	for _, member := range list {
		queries = append(queries, numberQuery{op: "sismember", key: name, member: member})
	}
	replies, err := numbers(ctx, client, queries)
	if err != nil {
		return 0, err
	}
	var growth int64
	if replies[0] <= 0 {
		growth = KeySize(name, 0)
	}
	for i, present := range replies[1:] {
		if present != 1 {
			growth += membersSize(list[i : i+1])
		}
	}
	return growth, nil
}

func distinct(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// SizesByNamespace scans the keys that start with prefix and totals those that continue with one of the
// namespaces and ":" or "!". For each page of keys, it passes those after a ":" to visit, measures
// all, and calls pause. It stops if that fails. The log of invalidations is left out, because no quota
// admits its writes, and deleting keys would otherwise take space.
func SizesByNamespace(ctx context.Context, client *Client, prefix string, namespaces []string,
	visit func(namespace string, keys []string), pause func() error) (map[string]int64, error) {
	totals := make(map[string]int64, len(namespaces))
	for _, name := range namespaces {
		totals[name] = 0
	}
	err := client.Scan(ctx, prefix, func(keys []string) error {
		var names, owners []string
		entries := map[string][]string{}
		for _, key := range keys {
			owner := key[:max(strings.IndexAny(key, ":!"), 0)]
			if _, wanted := totals[owner]; wanted && key[len(owner):] != logSuffix {
				names, owners = append(names, prefix+key), append(owners, owner)
				if name, ok := strings.CutPrefix(key[len(owner):], ":"); ok {
					entries[owner] = append(entries[owner], name)
				}
			}
		}
		for owner, keys := range entries {
			visit(owner, keys)
		}
		sizes, err := MeasureKeys(ctx, client, names)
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

// MeasureKeys returns the size of each string or set, 0 for a missing key. It does not use MEMORY USAGE,
// which would need another ACL rule and cannot be predicted before a write.
func MeasureKeys(ctx context.Context, client *Client, names []string) ([]int64, error) {
	queries := make([]numberQuery, len(names))
	for i, name := range names {
		queries[i] = numberQuery{op: "strlen", key: name}
	}
	sizes, err := numbers(ctx, client, queries)
	if err != nil {
		return nil, err
	}
	for i, name := range names {
		if sizes[i] == wrongType {
			if sizes[i], err = setSize(ctx, client, name); err != nil {
				return nil, err
			}
		}
		if sizes[i] > 0 {
			sizes[i] = KeySize(name, sizes[i])
		}
	}
	return sizes, nil
}

// setSize returns the size of a set's members, or 0 if the key is not a set.
func setSize(ctx context.Context, client *Client, name string) (size int64, err error) {
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		var page []string
		page, cursor, err = client.ScanSet(ctx, name, cursor, membersPerPage)
		if Classify(err).WrongType {
			return 0, nil
		} else if err != nil {
			return 0, err
		}
		size += membersSize(page)
	}
	return size, nil
}

// SetSizes returns the number of members of each key. It is below 1 for a key that is not a set.
func SetSizes(ctx context.Context, client *Client, names []string) ([]int64, error) {
	queries := make([]numberQuery, len(names))
	for i, name := range names {
		queries[i] = numberQuery{op: "scard", key: name}
	}
	return numbers(ctx, client, queries)
}

// HasMembers reports for each text whether the set has it, and fails if the key has another type.
// SMISMEMBER would need another ACL rule.
func HasMembers(ctx context.Context, client *Client, name string, list []string) ([]bool, error) {
	queries := make([]numberQuery, len(list))
	for i, member := range list {
		queries[i] = numberQuery{op: "sismember", key: name, member: member, needsType: true}
	}
	replies, err := numbers(ctx, client, queries)
	has := make([]bool, len(replies))
	for i, reply := range replies {
		has[i] = reply == 1
	}
	return has, err
}

// numberQuery is a STRLEN, SCARD or SISMEMBER command.
type numberQuery struct {
	op, key, member string
	needsType       bool // a key of another type is an error, instead of the result wrongType
}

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
func numbers(ctx context.Context, client *Client, queries []numberQuery) ([]int64, error) {
	all := make([]int64, 0, len(queries))
	for batch := range slices.Chunk(queries, BatchCommands) {
		bytes := 0
		for _, q := range batch {
			bytes += len(q.key) + len(q.member)
		}
		results, errs := Do(ctx, client, bytes, batch, sendNumberQueries)
		for _, err := range errs {
			if err != nil {
				return nil, err
			}
		}
		all = append(all, results...)
	}
	return all, nil
}

func sendNumberQueries(ctx context.Context, conn *Conn, queries []numberQuery) ([]int64, []error) {
	commands := make(rueidis.Commands, len(queries))
	for i, q := range queries {
		commands[i] = q.build(conn.B())
	}
	results, errs := make([]int64, len(queries)), make([]error, len(queries))
	for i, reply := range conn.DoMulti(ctx, commands...) {
		results[i], errs[i] = reply.AsInt64()
		if !queries[i].needsType && ClassOf(errs[i]).WrongType {
			results[i], errs[i] = wrongType, nil
		}
	}
	return results, errs
}
