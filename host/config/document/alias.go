package document

import (
	"cmp"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Limits on what aliases expand to in all files of a configuration together. Without them,
// a few lines of nested aliases could use all memory.
const (
	maxAliasValues = 500_000
	maxAliasBytes  = 64 << 20
)

// expansion counts what aliases have copied. bytes is about its size as JSON.
type expansion struct{ values, bytes int }

// exceeded reports whether aliases have copied too much.
func (c converter) exceeded() bool {
	e := c.fs.aliases
	return e.values > maxAliasValues || e.bytes > cmp.Or(c.maxBytes, maxAliasBytes)
}

// alias returns a copy of the anchored value to put in place of site.
func (c converter) alias(name string, site *Node) *Node {
	switch target, defined := c.anchors[name]; {
	case !defined: // the anchor is on something that was refused
		c.fs.Add(site.At, site.Path, undefinedAlias)
	case target == nil:
		c.fs.Add(site.At, site.Path, "alias *%s refers to a value that contains it", name)
	case !c.exceeded():
		n := c.copyTo(target, site.Path, site.At, c.hides(site.Path))
		if !c.exceeded() {
			n.At, n.Key = site.At, site.Key
			return n
		}
		if c.maxBytes > 0 {
			c.fs.Add(site.At, site.Path, "aliases expand to more than the limit of %d KiB", c.maxBytes>>10)
		} else {
			c.fs.Add(site.At, site.Path, "aliases expand to more than %d values or %dMiB; move shared settings to defaults", maxAliasValues, maxAliasBytes>>20)
		}
	}
	site.Kind = Broken
	return site
}

// copyTo copies n to another path. Errors in the copy point at the anchored text, except
// for secrets: excerpts are masked by the enclosing keys, which an anchor may not have.
func (c converter) copyTo(n *Node, path string, alias Position, secret bool) *Node {
	out := &Node{Kind: n.Kind, Path: path, At: n.At, Key: n.Key, Text: n.Text, Quoted: n.Quoted}
	if secret {
		out.At, out.Key = alias, alias
	}
	c.fs.aliases.values++
	c.fs.aliases.bytes += len(n.Text) + len(",")
	if n.Kind != Scalar || n.Text == "" {
		c.fs.aliases.bytes += len("[]")
	}
	for i := 0; i < len(n.Items) && !c.exceeded(); i++ {
		out.Items = append(out.Items, c.copyTo(n.Items[i], itemPath(path, i), alias, secret))
	}
	for i := 0; i < len(n.Entries) && !c.exceeded(); i++ {
		e := n.Entries[i]
		c.fs.aliases.bytes += len(e.Name) + len(`"":`)
		below := ShortPath(Join(path, e.Name))
		out.Entries = append(out.Entries, Entry{e.Name, c.copyTo(e.Value, below, alias, secret || c.hides(below))})
	}
	return out
}

// hides reports whether excerpts must not show the value at a path.
func (c converter) hides(path string) bool {
	return c.file.hasExcerpts() && (Secretive(path) || strings.Contains(path, ".sha256"))
}

// mergedEntries returns the entries that a merge key (<<) offers to the mapping at path,
// in order of precedence.
func (c converter) mergedEntries(value *yaml.Node, path string, key Position) []Entry {
	sources := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode && !isTagged(value) {
		sources = value.Content
	}
	var entries []Entry
	for _, source := range sources {
		n := c.node(source, path, key)
		if n.Kind != Mapping && n.Kind != Broken {
			c.fs.Add(n.At, path, "a merge key (<<) requires a mapping or a list of mappings, but this is %s", n.Kind)
		}
		entries = append(entries, n.Entries...)
	}
	return entries
}

// ExtensionPrefix starts the top-level keys that are ignored, so that they can hold anchors.
const ExtensionPrefix = "x-"

// WithoutExtensions returns the mapping without the keys that start with ExtensionPrefix.
func (n *Node) WithoutExtensions() *Node {
	return n.filter(func(name string) bool { return !strings.HasPrefix(name, ExtensionPrefix) })
}
