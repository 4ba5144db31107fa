package guest

import (
	"testing"

	"github.com/dop251/goja/ast"
	"github.com/evanw/esbuild/pkg/api"

	"github.com/cocache/cocache/loaders/js/internal/syntax"
)

// A static block costs each call with fresh state about as much as the rest of a small class.
func TestOnlyRenamedClassesKeepTheirNamingBlock(t *testing.T) {
	for source, want := range map[string]int{
		"class A {}":                        0,
		"const A = class {}":                0,
		"const A = class B {}":              0,
		"class A { static { A.x = 1 } }":    1,
		"class A {} { class A {} load(A) }": 1, // esbuild renames the second
	} {
		code, mapping, err := input{name: "a.js", source: []byte(source), language: api.LoaderJS}.transform(true)
		if err != nil {
			t.Fatal(err)
		}
		tree, err := parseCode("a.js", code, mapping)
		if err != nil {
			t.Fatal(err)
		}
		hideNameHelper(tree, code)
		blocks := 0
		syntax.Inspect(tree.Body, func(node any) bool {
			if _, ok := node.(*ast.ClassStaticBlock); ok {
				blocks++
			}
			return true
		})
		if blocks != want {
			t.Errorf("%s has %d static blocks, want %d", source, blocks, want)
		}
	}
}
