package config

import (
	"slices"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/files"
)

// include adds what other files hold to the namespaces and tokens.
func (r *reader) include(root *document.Node) {
	list := root.Get("include")
	if list == nil {
		return
	}
	others, whole := files.Include(r.Reader, list)
	r.partial = !whole
	names := map[string]document.Position{} // by path
	for _, e := range slices.Concat(r.namespaces.Entries, r.tokens.Entries) {
		names[e.Value.Path] = e.Value.Key
	}
	fields := r.included(names)
	for _, other := range others {
		r.Section(other.WithoutExtensions(), fields)
	}
}

// includedAlone reads an included file without the configuration that includes it.
func (r *reader) includedAlone(root *document.Node, c *Config) {
	r.namespaces, r.tokens = nothing(root, "namespaces"), nothing(root, "auth.tokens")
	r.Section(root, r.included(map[string]document.Position{}))
	r.readNamespaces(c)
	r.readAuth(root, c)
	c.written = root
}

// included has the fields of an included file. What else a configuration has is refused
// with the reason.
func (r *reader) included(names map[string]document.Position) field.Section {
	adopt := func(all *document.Node) field.Value {
		return field.Value{Read: func(_ *field.Reader, n *document.Node) { r.adopt(all, n, names) }}
	}
	reason := field.Refused("not allowed in an included file, which may contain only namespaces and auth.tokens")
	var fields field.Section
	for _, f := range Fields().Fields {
		switch f.Name {
		case "namespaces":
			f.Value = adopt(r.namespaces)
		case "auth":
			f.Value = field.Nested(field.Section{{Name: "tokens", Value: adopt(r.tokens)}, {Name: "oidc", Value: reason}, {Name: "anonymous", Value: reason}})
		default:
			f.Required, f.Value = false, reason
		}
		fields = append(fields, f)
	}
	return fields
}

// adopt adds the entries of a file to those of the others. A name that two of them have is
// refused, whichever came first.
func (r *reader) adopt(all, n *document.Node, names map[string]document.Position) {
	r.partial = !r.IsMapping(n) || r.partial
	for _, e := range n.Entries {
		if first, twice := names[e.Value.Path]; twice {
			r.FailKey(e.Value, "duplicate key, first defined at %s", first.From(e.Value.Key))
			continue
		}
		names[e.Value.Path] = e.Value.Key
		all.Entries = append(all.Entries, e)
	}
}
