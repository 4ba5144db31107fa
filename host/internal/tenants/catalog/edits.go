package catalog

import (
	"encoding/json"
	"maps"
	"slices"
)

// Edit is how a revision changes a namespace that the tenant keeps.
type Edit struct {
	Namespace  string
	Definition bool     // its own, or that of its routes
	Secrets    []string // the names of those that were set or deleted, and that its loader may use
	Plan       bool     // the tenant has another one
}

// Edits returns the namespaces that the change affects.
func (c Change) Edits() (edits []Edit) {
	all := map[string]Secret{}
	maps.Copy(all, c.Old.Secrets)
	maps.Copy(all, c.New.Secrets)
	secrets := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool {
		return c.Old.Secrets[name].Updated == c.New.Secrets[name].Updated
	})
	if len(c.Old.Namespaces) == 0 || len(secrets) == 0 && sameDefinition(c.Old, c.New) {
		return nil
	}
	before, loaders := c.Old.namespaceTexts(), c.New.loaders()
	for name, text := range c.New.namespaceTexts() {
		old, kept := before[name]
		e := Edit{Namespace: name, Definition: text != old, Plan: c.Old.Plan != c.New.Plan}
		for _, secret := range secrets {
			if l := loaders[name]; l.Loader != nil && l.mayUse(secret) {
				e.Secrets = append(e.Secrets, secret)
			}
		}
		if kept && (e.Definition || e.Plan || e.Secrets != nil) {
			edits = append(edits, e)
		}
	}
	return edits
}

// namespaceTexts returns the definition of each namespace, followed by those of its routes.
func (r Record) namespaceTexts() map[string]string {
	var d struct {
		Namespaces map[string]json.RawMessage
		Routes     json.RawMessage
	}
	_ = json.Unmarshal(r.Definition, &d) // a deleted tenant has no definition
	texts := map[string]string{}
	for name, text := range d.Namespaces {
		texts[name] = string(text)
	}
	var routes []json.RawMessage
	if json.Unmarshal(d.Routes, &routes) != nil { // a single route needs no list
		routes = []json.RawMessage{d.Routes}
	}
	for _, text := range routes {
		var route struct{ Namespace string }
		if json.Unmarshal(text, &route) == nil && texts[route.Namespace] != "" {
			texts[route.Namespace] += string(text)
		}
	}
	return texts
}
