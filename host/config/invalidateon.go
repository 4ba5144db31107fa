package config

import (
	"cmp"
	"slices"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/internal/templates"
	"github.com/cocache/cocache/host/config/policies"
	"github.com/cocache/cocache/host/internal/rowkey"
)

// InvalidateOn lists the tables whose changes invalidate a namespace's entries.
type InvalidateOn struct{ Rules []InvalidationRule }

// InvalidationRule maps each changed row of a table to a key, a tag or a key prefix.
type InvalidationRule struct {
	Database string // has Replication, unless another region replicates it for a tenant
	Table    string
	// Key, Tag and Prefix are templates such as "org:{org_id}". Exactly one is set.
	Key, Tag, Prefix string
	// At is the rule's position, for errors that only the database can reveal.
	At Fault
}

func (ns *Namespace) invalidateOnFields(r *reader) field.Section {
	on := cmp.Or(ns.InvalidateOn, new(InvalidateOn))
	v := field.RecordList(&on.Rules, func(rule *InvalidationRule) field.Value { return rule.value(r) })
	read := v.Read
	v.Read = func(fr *field.Reader, n *document.Node) {
		read(fr, n)
		if len(on.Rules) > 0 {
			ns.InvalidateOn = on
		}
	}
	return field.Of(policies.Caches, field.Field{Name: "invalidate-on", Doc: "PostgreSQL tables whose changes invalidate entries", Value: v})
}

func (rule *InvalidationRule) value(r *reader) field.Value {
	table := func(text string) (string, error) {
		_, err := rowkey.ParseTable(text)
		return text, err
	}
	return field.Choice([]string{"key", "tag", "prefix"}, field.Section{
		{Name: "database", Required: true, Doc: "name of a database that has a replication section", Example: "main", Value: field.Text(&rule.Database)},
		{Name: "table", Required: true, Doc: "table name, case-sensitive (default schema: public)", Example: "public.users", Value: field.Checked(&rule.Table, field.AnyText, table)},
		{Name: "key", Doc: "key to invalidate for a changed row, with column names in braces", Example: "{id}", Value: templates.One(&rule.Key)},
		{Name: "tag", Doc: "tag to invalidate instead of a key; requires tags: true", Example: "org:{org_id}", Value: templates.One(&rule.Tag)},
		{Name: "prefix", Doc: "invalidate every key that starts with this text, instead of one key", Example: "org:{org_id}:", Value: templates.One(&rule.Prefix)},
	}).Then(func(_ *field.Reader, n *document.Node) {
		rule.At = document.Place(n.At, n.Path)
		if at := n.Get("database"); at != nil && !r.Failed(at) {
			if d, ok := r.database(at, rule.Database); ok && d.Replication.Slot == "" && !r.copied {
				hint := "add one, such as replication: { publication: cocache, slot: cocache }"
				if r.tenant {
					hint = "ask the operator to add one"
				}
				r.Fail(at, "database %s has no replication section; %s", d.Name, hint)
			}
		}
	})
}

// checkTagRules runs when the namespace's policy is complete.
func (r *reader) checkTagRules(n *document.Node, ns *Namespace) {
	if ns.InvalidateOn == nil || ns.Policy.Tags || r.Failed(n.Get("tags")) {
		return
	}
	for _, item := range n.Get("invalidate-on").Items {
		if tag := item.Get("tag"); tag != nil {
			r.FailKey(tag, "requires tags: true in the namespace, and a loader that returns the tag")
		}
	}
}

// checkUnsharedRules refuses the rules whose invalidations would have to come from another region,
// if their namespace receives none. all has the documents of the namespaces.
func (r *reader) checkUnsharedRules(all *document.Node, namespaces []Namespace) {
	for _, ns := range namespaces {
		if shared, _ := ns.Shared(); shared || ns.InvalidateOn == nil {
			continue
		}
		for _, d := range r.databases {
			if d.Replication.Slot == "" && slices.ContainsFunc(ns.InvalidateOn.Rules, func(rule InvalidationRule) bool { return rule.Database == d.Name }) {
				r.Fail(all.Get(ns.Name, "invalidate-on"), "database %s has no replication section in this region, and cross-region: off "+
					"excludes the invalidations of other regions; change that, or ask the operator to add the section", d.Name)
			}
		}
	}
}
