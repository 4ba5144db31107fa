package l1

// This file deletes the tags whose entries are gone. They would otherwise stay for as long as
// those entries were meant to. Deleting a tag is always safe: at worst, it makes an entry obsolete.

import (
	"context"
	"hash/maphash"
	"slices"
	"strings"
)

const (
	// maxExaminedTags bounds the memory for one scan. Later scans find the other tags.
	maxExaminedTags = 1 << 20
	// entriesPerRemoval is the most entries that are read for each one that the scan has removed.
	entriesPerRemoval = 4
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

// freeUnusedTags takes a second scan, for the namespaces that have tags and have lost a large part of their entries.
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
// An entry that is stored meanwhile may become obsolete.
func (c *Client) FreeUnusedTags(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return nil
	}
	namespaces := map[string]*Namespace{}
	for _, name := range names {
		namespaces[name] = c.Namespace(name, c.sweeper.node)
	}
	var tags []string // their keys
	seed, used := maphash.MakeSeed(), map[uint64]bool{}
	prefix := commonPrefix(names)
	err := c.scanner.Scan(ctx, c.opts.KeyPrefix+"{}"+prefix, func(rests []string) error {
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
	if err != nil {
		return err
	}
	unused := slices.DeleteFunc(tags, func(key string) bool { return used[maphash.String(seed, key)] })
	return c.deleteKeys(ctx, unused, func(string) {})
}
