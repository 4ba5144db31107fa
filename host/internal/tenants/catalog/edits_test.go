package catalog

import (
	"fmt"
	"strings"
	"testing"
)

func TestEditsNameOnlyTheAffectedNamespaces(t *testing.T) {
	const definition = `{"namespaces":{"code":{"loader":{"deployable":true}},"plain":{"ttl":"1m"}},` +
		`"routes":{"path":"/a","namespace":"code"}}`
	old := Record{Plan: "basic", Definition: []byte(definition), Namespaces: map[string]Kind{"code": "cache", "plain": "cache"},
		Secrets: map[string]Secret{"api": {Updated: 1}}}
	replacing := func(a, b string) func(*Record) {
		return func(r *Record) { r.Definition = []byte(strings.Replace(definition, a, b, 1)) }
	}
	for what, c := range map[string]struct {
		change func(*Record)
		want   string
	}{
		"a token":          {func(r *Record) { r.Tokens = make([]Token, 1) }, "[]"},
		"a setting":        {replacing("1m", "2m"), "[{plain true [] false}]"},
		"a route":          {replacing("/a", "/b"), "[{code true [] false}]"},
		"a new namespace":  {replacing("plain", "other"), "[]"},
		"a deleted secret": {func(r *Record) { delete(r.Secrets, "api") }, "[{code false [api] false}]"},
		"a deletion":       {func(r *Record) { *r = r.Deletion() }, "[]"},
	} {
		next := old.Next()
		c.change(&next)
		if got := fmt.Sprint(Change{old, next}.Edits()); got != c.want {
			t.Errorf("%s: edits = %s, want %s", what, got, c.want)
		}
	}
}
