package compat_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// surface is a set of names that users depend on, such as flags or routes.
type surface map[string]bool

// TestInterfaces checks that the working tree has each flag, field, route, error code and metric of the release.
func TestInterfaces(t *testing.T) {
	t.Parallel()
	release := released.Last()
	old, current := release.Binary(t), servicetest.Build(t)
	for name, list := range map[string]func(*testing.T, string) surface{
		"command line": commandLine, "config fields": configFields, "network": networkSurface,
	} {
		parallel(t, name, func(t *testing.T) { wantSuperset(t, list(t, old), list(t, current)) })
	}
	parallel(t, "generated pages", func(t *testing.T) {
		wantSuperset(t, generatedPages(t, release.Source(t)), generatedPages(t, "../../.."))
	})
	parallel(t, "exit codes", func(t *testing.T) {
		testExitCodes(t, old)
		testExitCodes(t, current)
	})
}

// removedNames are gone on purpose since the last release. One that the manual showed needs an upgrade step in the changelog.
var removedNames = []string{
	"admin /admin/v1/fleet get 200 application/json instances olderRelease", // no instance of a mixed fleet can have it
}

func wantSuperset(t *testing.T, old, current surface) {
	t.Helper()
	t.Logf("the release has %d names and the working tree has %d", len(old), len(current))
	for _, name := range slices.Sorted(maps.Keys(old)) {
		if !current[name] && !slices.Contains(removedNames, name) {
			t.Errorf("removed or changed since the release: %s", name)
		}
	}
}

var (
	errorRow  = regexp.MustCompile("(?m)^\\| (\\d+) \\| `([\\w-]+)` \\|")
	metricRow = regexp.MustCompile("(?m)^\\| `(cocache_\\w+)` \\| (\\w+) \\|([^|]*)\\|")
)

// generatedPages lists all error codes and metrics, of which one instance shows only a part. The unit suite checks
// that these pages agree with the code.
func generatedPages(t *testing.T, root string) surface {
	s := surface{}
	for _, row := range errorRow.FindAllStringSubmatch(servicetest.ReadFile(t, filepath.Join(root, "docs/reference/errors.md")), -1) {
		s["error "+row[1]+" "+row[2]] = true
	}
	for _, row := range metricRow.FindAllStringSubmatch(servicetest.ReadFile(t, filepath.Join(root, "docs/reference/metrics.md")), -1) {
		s["metric "+row[1]+" "+row[2]] = true
		for label := range strings.FieldsSeq(row[3]) {
			s["metric "+row[1]+" "+strings.Trim(label, "`,")] = true
		}
	}
	return s.require(t, "error 408 request-timeout", "metric cocache_region_up gauge", "metric cocache_fills_total outcome")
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
