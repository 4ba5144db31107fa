package l1

// This file deletes the tags whose entries are gone. They would otherwise stay for as long as
// those entries were meant to. Deleting a tag is always safe: at worst, it makes an entry obsolete.

import (
	"context"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/internal/script"
)

const (
	// maxExaminedTags bounds the memory for one scan. Later scans find the other tags.
	maxExaminedTags = 1 << 20
	// entriesPerRemoval is the most entries that are read for each one that the scan has removed.
	entriesPerRemoval = 4
	// markedTagTTL is shorter than tagMargin, so each use of a tag removes the mark.
	markedTagTTL = tagMargin / 2
	// fillTime lets an entry arrive whose tag was used just before the mark.
	fillTime = 200 * time.Millisecond
)

// census is what a scan has seen of one namespace.
type census struct {
	entries uint64
	hasTags bool
}

// cutTag returns the namespace of a tag's key, which lacks the client's prefix. The journal is no tag.
func cutTag(key string) (namespace, tag string, ok bool) {
	owner, tag, _ := strings.Cut(key, ":")
	namespace, ok = strings.CutSuffix(owner, "!tags")
	return namespace, tag, ok && tag != ""
}

// count adds a page of keys that lack their common prefix, and their entries by namespace.
func (sc *scan) count(prefix string, rests []string, entries map[string][]string) {
	for name, keys := range entries {
		sc.seen[name] = census{sc.seen[name].entries + uint64(len(keys)), sc.seen[name].hasTags}
	}
	for _, rest := range rests {
		if name, _, ok := cutTag(prefix + rest); ok {
			sc.seen[name] = census{sc.seen[name].entries, true}
		}
	}
}

// freeUnusedTags takes further scans, for the namespaces that have tags and have lost a large part of their entries.
func (sc *scan) freeUnusedTags(ctx context.Context) error {
	var names []string
	for name, found := range sc.found {
		if seen := sc.seen[name]; seen.hasTags && found*entriesPerRemoval >= seen.entries && sc.failed[name] == nil {
			names = append(names, name)
		}
	}
	return sc.client.FreeUnusedTags(ctx, names)
}

// FreeUnusedTags scans Redis, and deletes the tags of those namespaces that none of their entries names.
func (c *Client) FreeUnusedTags(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return nil
	}
	tags, isUsed, err := c.scanTags(ctx, names)
	if err != nil {
		return err
	}
	if tags = slices.DeleteFunc(tags, isUsed); len(tags) == 0 {
		return nil
	}
	return c.Namespace(names[0], c.sweeper.node).freeTags(ctx, tags, func() (func(string) bool, error) {
		wait.Sleep(ctx, fillTime)
		_, isUsed, err := c.scanTags(ctx, names)
		return isUsed, err
	})
}

// freeTags deletes tags of any namespace that were unused in one scan. An entry may have been stored behind
// that scan's cursor: scanAgain finds it if that was before the mark, and otherwise it has removed the mark.
func (n *Namespace) freeTags(ctx context.Context, keys []string, scanAgain func() (isUsed func(key string) bool, _ error)) error {
	marked := markedTagTTL.Milliseconds()
	before, err := n.changeTagExpiry(ctx, keys, func(int) (string, int64) { return "mark", marked })
	if err != nil {
		return err
	}
	isUsed, err := scanAgain()
	if err != nil {
		return err
	}
	_, err = n.changeTagExpiry(ctx, keys, func(i int) (string, int64) {
		if isUsed(keys[i]) {
			return "restore", before[i]
		}
		return "free", marked
	})
	return err
}

// changeTagExpiry runs tag-expiry.lua on keys that lack the client's prefix, and returns their previous lifetimes.
func (n *Namespace) changeTagExpiry(ctx context.Context, keys []string, step func(i int) (op string, ms int64)) (left []int64, _ error) {
	for batch := range slices.Chunk(keys, keysPerTrip) {
		calls := make([]script.Call, len(batch))
		for i, key := range batch {
			op, ms := step(len(left) + i)
			calls[i] = script.TagExpiry.Call([]string{n.client.opts.KeyPrefix + "{}" + key}, op, strconv.FormatInt(ms, 10))
		}
		for r, err := range n.each(ctx, calls) {
			if err != nil {
				return nil, err
			}
			left = append(left, r.Int(0))
			if err := r.Err(); err != nil {
				return nil, err
			}
		}
	}
	return left, nil
}

// scanTags returns the keys of the namespaces' tags, and a function that reports whether an entry names one.
func (c *Client) scanTags(ctx context.Context, names []string) (tags []string, isUsed func(key string) bool, err error) {
	namespaces := map[string]*Namespace{}
	for _, name := range names {
		namespaces[name] = c.Namespace(name, c.sweeper.node)
	}
	seed, used := maphash.MakeSeed(), map[uint64]bool{}
	prefix := commonPrefix(names)
	err = c.scanner.Scan(ctx, c.opts.KeyPrefix+"{}"+prefix, func(rests []string) error {
		for _, rest := range rests {
			if name, _, ok := cutTag(prefix + rest); ok && namespaces[name] != nil && len(tags) < maxExaminedTags {
				tags = append(tags, prefix+rest)
			}
		}
		for name, keys := range entriesByNamespace(prefix, rests) {
			if namespaces[name] == nil {
				continue
			}
			outlines, err := namespaces[name].Outlines(ctx, keys)
			if err != nil {
				return err
			}
			for _, o := range outlines {
				for _, w := range o.Entry.Validity.Witnesses.List() {
					if w.Tag {
						used[maphash.String(seed, w.Namespace+"!tags:"+w.Name)] = true
					}
				}
			}
		}
		return nil
	})
	return tags, func(key string) bool { return used[maphash.String(seed, key)] }, err
}
