package compat_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// surface is a set of names that users depend on, such as flags or routes.
type surface map[string]bool

func wantSuperset(t *testing.T, old, current surface) {
	t.Helper()
	t.Logf("the release has %d names and the working tree has %d", len(old), len(current))
	for _, name := range old.without(current) {
		t.Errorf("removed or changed since the release: %s", name)
	}
}

// without returns the names that other lacks, in order.
func (s surface) without(other surface) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(name string) bool { return other[name] })
}

// require guards against an extraction that silently finds nothing.
func (s surface) require(t *testing.T, names ...string) surface {
	t.Helper()
	for _, name := range names {
		if !s[name] {
			t.Errorf("%q is not among the %d names found", name, len(s))
		}
	}
	return s
}

// addDocument adds the routes, parameters, statuses, headers, properties and
// enum values of an OpenAPI document or a JSON Schema. The names do not depend
// on descriptions or on how the document uses references.
func (s surface) addDocument(t *testing.T, prefix, text string) {
	t.Helper()
	var root map[string]any
	if err := json.Unmarshal([]byte(text), &root); err != nil {
		t.Fatal(err)
	}
	s.addNode(root, root, prefix)
}

func (s surface) addNode(root map[string]any, node any, path string) {
	s[path] = true
	object, _ := node.(map[string]any)
	for keyword, value := range object {
		switch keyword {
		case "$ref":
			s.addNode(root, resolve(root, value.(string)), path)
		case "schema", "items", "additionalProperties", "requestBody":
			s.addNode(root, value, path)
		case "get", "head", "put", "post", "delete":
			s.addNode(root, value, path+" "+keyword)
		case "paths", "properties", "responses", "headers", "content":
			for name, child := range value.(map[string]any) {
				s.addNode(root, child, path+" "+name)
			}
		case "anyOf", "oneOf", "allOf", "parameters":
			for _, child := range value.([]any) {
				s.addNode(root, child, path)
			}
		case "in":
			s[fmt.Sprintf("%s %s parameter %s", path, value, object["name"])] = true
		case "enum":
			for _, choice := range value.([]any) {
				s[fmt.Sprintf("%s = %v", path, choice)] = true
			}
		}
	}
}

// resolve follows a local reference such as "#/components/schemas/Problem".
func resolve(node map[string]any, reference string) map[string]any {
	for name := range strings.SplitSeq(strings.TrimPrefix(reference, "#/"), "/") {
		node, _ = node[name].(map[string]any)
	}
	return node
}
