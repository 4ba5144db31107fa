package catalog

// This file finds the loaders that a revision replaces, without reading the definition under a plan.

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
)

// ReplacedLoaders returns the namespaces that have a loader in an earlier revision, and may load other values in r.
func (r Record) ReplacedLoaders(earlier Record) (namespaces []string) {
	var secrets []string
	for _, name := range slices.Concat(slices.Collect(maps.Keys(earlier.Secrets)), slices.Collect(maps.Keys(r.Secrets))) {
		if r.Secrets[name].Updated != earlier.Secrets[name].Updated {
			secrets = append(secrets, name)
		}
	}
	if len(secrets) == 0 && sameDefinition(r, earlier) {
		return nil
	}
	after := r.loaders()
	for name, old := range earlier.loaders() {
		next, exists := after[name]
		replaced := r.Plan != earlier.Plan || !bytes.Equal(old.Loader, next.Loader) || slices.ContainsFunc(secrets, old.mayUse)
		if exists && old.Loader != nil && replaced {
			namespaces = append(namespaces, name)
		}
	}
	return namespaces
}

// loaderText is the part of a namespace's definition that decides what it loads.
type loaderText struct{ Loader json.RawMessage }

func (r Record) loaders() map[string]loaderText {
	var d struct{ Namespaces map[string]loaderText }
	_ = json.Unmarshal(r.Definition, &d) // a deleted tenant has no definition
	return d.Namespaces
}

// mayUse reports whether the loader can send or read a secret. Code can use any of them.
func (l loaderText) mayUse(secret string) bool {
	var builtIn struct{ HTTP, SQL json.RawMessage }
	_ = json.Unmarshal(l.Loader, &builtIn) // without a loader, the answer does not matter
	return builtIn.HTTP == nil && builtIn.SQL == nil || bytes.Contains(l.Loader, []byte(secret))
}

// keepGenerations takes the higher generations of another copy, and reports whether there was any.
func (r *Record) keepGenerations(other Record) (changed bool) {
	generations := map[string]int64{}
	maps.Copy(generations, r.Generations)
	for name, generation := range other.Generations {
		if r.Namespaces[name] != "" && generation > generations[name] {
			generations[name] = generation
			r.Generations, changed = generations, true
		}
	}
	return changed
}

// DiscardReplaced raises the generation of the caches whose loaders r replaces, so that all values of the
// earlier loaders become misses (I24).
func (r *Record) DiscardReplaced(earlier Record) {
	generations := map[string]int64{}
	maps.Copy(generations, r.Generations)
	maps.DeleteFunc(generations, func(name string, _ int64) bool { return r.Namespaces[name] == "" })
	for _, name := range r.ReplacedLoaders(earlier) {
		generations[name] = r.Revision
	}
	r.Generations = generations
}
