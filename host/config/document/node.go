// Package document reads a YAML file into nodes that know where they stand,
// and collects what is wrong with it.
//
// It owns what YAML is allowed to be here: one document, no key twice, no
// tags, aliases within a limit, and every scalar the text that was written. It
// owns how a fault looks: its place, the line with a caret, and no secret in
// it. It knows no field of any file.
package document

import (
	"slices"
	"unicode/utf8"
)

// Kind says what a node is.
type Kind uint8

const (
	Null Kind = iota
	Scalar
	List
	Mapping
	Broken // a fault was noted already; to be read as nothing
)

func (k Kind) String() string {
	return [...]string{"empty", "a single value", "a list", "a mapping", "broken"}[k]
}

// Node is a value of the file with its place. Scalars are the text written:
// what YAML would make of it (false, 83, 1000) is not looked at.
type Node struct {
	Kind    Kind
	Path    string   // as in faults, e.g. "namespaces.users.ttl"
	At      Position // of the value, or of its key when there is no value
	Key     Position // of the key, or of the value when there is no key
	Text    string   // of a Scalar
	Items   []*Node  // of a List
	Entries []Entry  // of a Mapping; no name twice
	Quoted  bool     // a Scalar in quotes or a block, which YAML never takes for a number or a boolean
	Literal bool     // ${…} in Text is not substituted
}

// Entry is one key of a mapping.
type Entry struct {
	Name  string
	Value *Node
}

// Get walks down a path of keys; nil when the file does not say it.
func (n *Node) Get(path ...string) *Node {
	for _, name := range path {
		if n == nil || n.Kind != Mapping {
			return nil
		}
		var next *Node
		for _, e := range n.Entries {
			if e.Name == name {
				next = e.Value
				break
			}
		}
		n = next
	}
	return n
}

// Without is the mapping with some of its keys left out.
func (n *Node) Without(names ...string) *Node {
	return n.filter(func(name string) bool { return !slices.Contains(names, name) })
}

// Only is the mapping with nothing but some of its keys.
func (n *Node) Only(names ...string) *Node {
	return n.filter(func(name string) bool { return slices.Contains(names, name) })
}

func (n *Node) filter(keep func(name string) bool) *Node {
	c := *n
	c.Entries = nil
	for _, e := range n.Entries {
		if keep(e.Name) {
			c.Entries = append(c.Entries, e)
		}
	}
	return &c
}

// With is the mapping with a key that it has, or had not, leading to another value.
func (n *Node) With(name string, value *Node) *Node {
	c := n.Without(name)
	c.Entries = append(c.Entries, Entry{name, value})
	return c
}

// Merge lays n over defaults: mappings are merged key by key, anything else
// in n wins as a whole. What is taken over keeps its place and path.
func (n *Node) Merge(defaults *Node) *Node {
	if n.Kind != Mapping || defaults == nil || defaults.Kind != Mapping {
		return n
	}
	m := *n
	m.Entries = nil
	for _, e := range n.Entries {
		m.Entries = append(m.Entries, Entry{e.Name, e.Value.Merge(defaults.Get(e.Name))})
	}
	for _, e := range defaults.Entries {
		if n.Get(e.Name) == nil {
			m.Entries = append(m.Entries, e)
		}
	}
	return &m
}

// Join is the path of a key below another path.
func Join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// maxPath is longer than the path of any field.
const maxPath = 256

// ShortPath cuts off a very long path, which every node below it would repeat.
func ShortPath(path string) string {
	if len(path) <= maxPath {
		return path
	}
	end := maxPath
	for end > 0 && !utf8.RuneStart(path[end]) {
		end--
	}
	return path[:end] + "…"
}
