package config

import (
	"cmp"
	"slices"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/files"
)

// loadIncluded parses the files that a configuration includes.
func (r *reader) loadIncluded(root *document.Node) []*document.Node {
	list := root.Get("include")
	if list == nil {
		return nil
	}
	others, whole := files.Include(r.Reader, list)
	r.partial = !whole
	for _, other := range others {
		r.addFile(other)
	}
	return others
}

// withPlans returns the configuration with the plans of other files in its tenants section.
func (r *reader) withPlans(root *document.Node, others []*document.Node) *document.Node {
	for _, other := range others {
		added := other.Get("tenants", "plans")
		section := cmp.Or(root.Get("tenants"), other.Get("tenants"))
		plans := cmp.Or(root.Get("tenants", "plans"), added)
		if added == nil || section.Kind != document.Mapping || plans != added && plans.Kind != document.Mapping { // reported later
			continue
		}
		if root.Get("tenants") == nil {
			section = section.Only()
		}
		if plans != added {
			names := map[string]document.Position{}
			for _, e := range plans.Entries {
				names[e.Value.Path] = e.Value.Key
			}
			plans = plans.Without()
			r.adopt(plans, added, names)
		}
		root = root.With("tenants", section.With("plans", plans))
	}
	return root
}

// include adds what other files hold to the namespaces and tokens.
func (r *reader) include(others []*document.Node) {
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
	if root.Get("tenants", "plans") != nil {
		c.tenantsValue().Read(r.Reader, root.Get("tenants").Only("plans"))
	}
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
	reason := field.Refused("not allowed in an included file, which may contain only namespaces, auth.tokens and tenants.plans")
	var fields field.Section
	for _, f := range Fields().Fields {
		switch f.Name {
		case "namespaces":
			f.Value = adopt(r.namespaces)
		case "auth":
			f.Value = field.Nested(field.Section{{Name: "tokens", Value: adopt(r.tokens)}, {Name: "oidc", Value: reason}, {Name: "anonymous", Value: reason}})
		case "tenants": // see withPlans
			f.Value = field.Nested(field.Section{{Name: "plans", Value: field.Value{Read: func(*field.Reader, *document.Node) {}}}, {Name: "idle-timeout", Value: reason}})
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
