package effective

import (
	"slices"
	"strings"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/field"
)

// Change is a field that differs between two configurations.
type Change struct {
	Path    string // "namespaces.users.ttl"; of a whole mapping when one of the two has none
	Restart bool   // it takes a new process
}

// Changes are what differs, in the order of the fields. A loader whose file has other
// content is a change of its file. Certificates that are read again anyway are none.
func Changes(before, after *config.Config) []Change {
	var c changes
	c.compare(Change{}, before.Value(), after.Value())
	return c
}

type changes []Change

func (c *changes) compare(at Change, before, after field.Value) {
	switch {
	case before.Absent && after.Absent:
	case before.Absent != after.Absent, before.Content != after.Content, text(before) != text(after):
		*c = append(*c, at)
	case before.Shape == field.List:
		if !slices.Equal(before.Items(), after.Items()) {
			*c = append(*c, at)
		}
	case before.Shape == field.Mapping:
		c.fields(at, before.Fields, after.Fields)
	case before.Shape == field.Named:
		c.entries(at, before.Entries(), after.Entries())
	case before.Shape == field.Records:
		var items changes
		if items.entries(at, before.Entries(), after.Entries()); len(items) > 0 {
			*c = append(*c, at)
		}
	}
}

// text tells a value that is not there from an empty one.
func text(v field.Value) string {
	if v.Text != nil {
		if text, ok := v.Text(); ok {
			return "=" + text
		}
	}
	return ""
}

func (at Change) below(f field.Field) Change {
	return Change{strings.TrimPrefix(at.Path+"."+f.Name, "."), at.Restart || f.Restart}
}

// fields compares what both have. Of namespaces of two types only that is said: one has
// little to do with the other.
func (c *changes) fields(at Change, before, after field.Section) {
	for _, f := range after {
		old := before.Find(f.Name)
		if old == nil {
			continue
		}
		known := len(*c)
		c.compare(at.below(f), old.Value, f.Value)
		if f.Name == "type" && len(*c) > known {
			return
		}
	}
}

func (c *changes) entries(at Change, before, after field.Section) {
	old := map[string]field.Value{}
	for _, e := range before {
		old[e.Name] = e.Value
	}
	for _, e := range after {
		if was, ok := old[e.Name]; ok {
			c.compare(at.below(e), was, e.Value)
		} else {
			*c = append(*c, at.below(e))
		}
		delete(old, e.Name)
	}
	for _, e := range before {
		if _, gone := old[e.Name]; gone {
			*c = append(*c, at.below(e))
		}
	}
}
