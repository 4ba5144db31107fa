package guest

// To keep a name, the bundler passes each function and class to a helper: __name(() => {}, "f"). Left as it is, that
// call would slow every closure, hide its name from stack traces, and put the helper into the enclosing function's text.

import (
	"slices"
	"strings"

	"github.com/dop251/goja/ast"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/loaders/js/internal/syntax"
)

// nameHelper matches the helper's text, also in a minified bundle.
var nameHelper = lazy.Regexp(`^\([\w$]+, [\w$]+\) => [\w$]+\([\w$]+, "name", \{ value(?:: [\w$]+)?, configurable: true \}\)$`)

// nameHelperText is a part of it, unless the code is minified.
const nameHelperText = `, "name", { value`

// hideNameHelper removes those effects from the tree of code.
func hideNameHelper(tree *ast.Program, code string) {
	if !strings.Contains(code, nameHelperText) {
		return
	}
	helper, scope := findNameHelper(tree)
	if scope == nil {
		return
	}
	var calls []int
	starts := map[*string]int{} // of the texts that toString returns
	syntax.Inspect(scope, func(node any) bool {
		if text := sourceText(node); text != nil && strings.Contains(*text, helper+"(") {
			// A method's text starts before its node.
			starts[text] = strings.LastIndex(code[:min(len(code), int(node.(ast.Node).Idx0())-1+len(*text))], *text)
		}
		if call := callOf(helper, node); call != nil {
			calls = append(calls, int(call.Idx0())-1)
		}
		if value, variable := namedValue(node); value != nil {
			if call := callOf(helper, *value); call != nil {
				*value = nameStatically(call, variable)
				calls = append(calls, int(call.Idx0())-1) // the walk may not reach it any more
			}
		}
		if class, name := namedClass(node); class != nil {
			if call := namingCall(helper, class, name); call != nil {
				class.Body = class.Body[1:]
				calls = append(calls, int(call.Idx0())-1)
			}
		}
		return true
	})
	slices.Sort(calls)
	replaceCallees(code, helper, slices.Compact(calls), starts)
}

// findNameHelper returns the first helper, and the block that declares it. Lowering has renamed every variable that would shadow it.
func findNameHelper(tree *ast.Program) (helper string, scope *ast.BlockStatement) {
	syntax.Inspect(tree.Body, func(node any) bool {
		if block, ok := node.(*ast.BlockStatement); ok && scope == nil {
			syntax.Inspect(block.List, func(node any) bool {
				if value, variable := namedValue(node); variable != "" && scope == nil {
					if text := sourceText(*value); text != nil && nameHelper().MatchString(*text) {
						helper, scope = variable, block
					}
				}
				_, isDeclaration := node.(*ast.VariableStatement)
				return isDeclaration
			})
		}
		return scope == nil
	})
	return helper, scope
}

func callOf(helper string, node any) *ast.CallExpression {
	if call, ok := node.(*ast.CallExpression); ok && len(call.ArgumentList) == 2 && identifierOf(call.Callee) == helper {
		return call
	}
	return nil
}

func identifierOf(node any) string {
	if id, ok := node.(*ast.Identifier); ok {
		return id.Name.String()
	}
	return ""
}

// namedValue returns the child of node that may call the helper, and the variable that node declares with it.
func namedValue(node any) (value *ast.Expression, variable string) {
	switch n := node.(type) {
	case *ast.Binding:
		return &n.Initializer, identifierOf(n.Target)
	case *ast.AssignExpression:
		return &n.Right, ""
	case *ast.PropertyKeyed:
		return &n.Value, ""
	case *ast.FieldDefinition:
		return &n.Initializer, ""
	case *ast.ExpressionStatement:
		return &n.Expression, ""
	}
	return nil, ""
}

// namedClass returns the class to which node gives a name by the language's rules, or nil.
func namedClass(node any) (_ *ast.ClassLiteral, name string) {
	switch n := node.(type) {
	case *ast.ClassLiteral:
		if n.Name != nil {
			return n, n.Name.Name.String()
		}
	case *ast.Binding:
		if class, ok := n.Initializer.(*ast.ClassLiteral); ok && class.Name == nil {
			return class, identifierOf(n.Target)
		}
	}
	return nil, ""
}

// namingCall returns the call if the class begins with static { __name(this, name) }, and otherwise nil.
func namingCall(helper string, class *ast.ClassLiteral, name string) *ast.CallExpression {
	if len(class.Body) == 0 {
		return nil
	}
	static, ok := class.Body[0].(*ast.ClassStaticBlock)
	if !ok || len(static.Block.List) != 1 {
		return nil
	}
	statement, ok := static.Block.List[0].(*ast.ExpressionStatement)
	if !ok {
		return nil
	}
	call := callOf(helper, statement.Expression)
	if call == nil {
		return nil
	}
	_, isThis := call.ArgumentList[0].(*ast.ThisExpression)
	if kept, ok := call.ArgumentList[1].(*ast.StringLiteral); !isThis || !ok || kept.Value.String() != name {
		return nil
	}
	return call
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

// nameStatically returns what replaces call. That is its argument if the language gives that the right name,
// or ({ f: () => {} }).f, because stack traces have the names that the compiler knew.
func nameStatically(call *ast.CallExpression, variable string) ast.Expression {
	value := call.ArgumentList[0]
	name, ok := call.ArgumentList[1].(*ast.StringLiteral)
	if !ok || name.Value == "" || name.Value == "__proto__" {
		return call
	}
	function, isFunction := value.(*ast.FunctionLiteral)
	_, isArrow := value.(*ast.ArrowFunctionLiteral)
	isAnonymous := isArrow || isFunction && function.Name == nil
	switch text := name.Value.String(); {
	case text == identifierOf(value), isAnonymous && text == variable:
		return value
	case !isAnonymous:
		return call
	}
	property := &ast.PropertyKeyed{Key: name, Kind: ast.PropertyKindValue, Value: value}
	object := &ast.ObjectLiteral{LeftBrace: call.LeftParenthesis, Value: []ast.Property{property}}
	return &ast.DotExpression{Left: object, Identifier: ast.Identifier{Name: name.Value, Idx: name.Idx}}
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
