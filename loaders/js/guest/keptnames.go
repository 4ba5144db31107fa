package guest

// To keep a name, the bundler passes each function and class to a helper: __name(() => {}, "f"). Left as it is,
// that call would hide the name from stack traces, and put the helper into the text of the enclosing function.

import (
	"slices"
	"strings"

	"github.com/dop251/goja/ast"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/loaders/js/internal/syntaxtree"
)

// nameHelper matches the helper's declaration, also in a minified bundle. No other variable of lowered code has its name.
var nameHelper = lazy.Regexp(`([\w$]+) = \([\w$]+, [\w$]+\) => [\w$]+\([\w$]+, "name", \{ value(?:: [\w$]+)?, configurable: true \}\)`)

// hideNameHelper removes both effects from the tree of code.
func hideNameHelper(tree *ast.Program, code string) {
	at := strings.Index(code, `, "name", { value`)
	if at < 0 {
		return
	}
	match := nameHelper().FindStringSubmatch(code[strings.LastIndexByte(code[:at], '\n')+1 : min(len(code), at+100)])
	if match == nil {
		return
	}
	helper := match[1]
	var calls []int
	starts := map[*string]int{} // of the texts that toString returns
	syntaxtree.Inspect(tree.Body, func(node any) bool {
		if text := sourceText(node); text != nil && strings.Contains(*text, helper+"(") {
			// A method's text starts before its node.
			starts[text] = strings.LastIndex(code[:min(len(code), int(node.(ast.Node).Idx0())-1+len(*text))], *text)
		}
		if call, ok := node.(*ast.CallExpression); ok && len(call.ArgumentList) == 2 {
			if callee, ok := call.Callee.(*ast.Identifier); ok && callee.Name.String() == helper {
				calls = append(calls, int(callee.Idx)-1)
				nameStatically(call)
			}
		}
		return true
	})
	slices.Sort(calls)
	replaceCallees(code, helper, calls, starts)
}

func sourceText(node any) *string {
	switch n := node.(type) {
	case *ast.FunctionLiteral:
		return &n.Source
	case *ast.ArrowFunctionLiteral:
		return &n.Source
	case *ast.ClassLiteral:
		return &n.Source
	}
	return nil
}

// nameStatically makes the argument ({ f: () => {} }).f, because stack traces have the names that the compiler knew.
func nameStatically(call *ast.CallExpression) {
	if name, ok := call.ArgumentList[1].(*ast.StringLiteral); ok && sourceText(call.ArgumentList[0]) != nil {
		property := &ast.PropertyKeyed{Key: name, Kind: ast.PropertyKindValue, Value: call.ArgumentList[0]}
		object := &ast.ObjectLiteral{LeftBrace: call.LeftParenthesis, Value: []ast.Property{property}}
		call.ArgumentList[0] = &ast.DotExpression{Left: object, Identifier: ast.Identifier{Name: name.Value, Idx: name.Idx}}
	}
}

// replaceCallees makes the texts call Object, which also returns its first argument. They then run outside the bundle,
// as in a page's script.
func replaceCallees(code, helper string, calls []int, starts map[*string]int) {
	var shown strings.Builder
	from := 0
	for _, at := range calls {
		shown.WriteString(code[from:at] + "Object")
		from = at + len(helper)
	}
	shown.WriteString(code[from:])
	shifted := func(at int) int {
		earlierCalls, _ := slices.BinarySearch(calls, at)
		return at + earlierCalls*(len("Object")-len(helper))
	}
	for text, start := range starts {
		if start >= 0 {
			*text = shown.String()[shifted(start):shifted(start+len(*text))]
		}
	}
}
