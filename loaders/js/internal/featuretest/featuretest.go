// Package featuretest rewrites a script's tests of whether something exists. They must not find two kinds of values
// that the rest of the script can use:
//
//   - A stand-in is a function of Node's that only throws. Packages extend or wrap such functions without calling them.
//   - A shim's test must let it replace a global, which other code of the script may use before or without that shim.
//
// The syntax only selects the places. The platform's features.cjs decides by the values that it gets there.
package featuretest

import (
	"slices"
	"strings"

	"github.com/dop251/goja/ast"
	"github.com/dop251/goja/file"
	"github.com/dop251/goja/token"
	"github.com/dop251/goja/unistring"

	"github.com/cocache/cocache/loaders/js/internal/syntaxtree"
)

// Global is the variable with the functions that rewritten code calls.
const Global = "__cocacheFeatures"

// shimmed has the names of what scripts had to supply themselves before release 0.6.0. AsyncLocalStorage is not
// among them, because its shims pass one call's store to another.
var shimmed = []string{
	"process", "env", "Buffer", "setImmediate", "clearImmediate", "caches", "WebSocket",
	"Locale", "PluralRules", "ListFormat", "RelativeTimeFormat",
}

// Rewrite changes a tree of esbuild's output. standIns has the names that stand-ins may have, and may be empty.
func Rewrite(tree *ast.Program, standIns []string) {
	isMentioned := func(name string) bool { return name != "env" && strings.Contains(tree.File.Source(), name) }
	if len(standIns) == 0 && !slices.ContainsFunc(shimmed, isMentioned) {
		return
	}
	r := rewriter{standIns: map[string]bool{}, isEdited: map[any]bool{}}
	for _, name := range standIns {
		r.standIns[name] = true
	}
	syntaxtree.Inspect(tree.Body, r.visit)
	for _, edit := range r.edits {
		edit()
	}
}

// rewriter collects edits, so that its walk does not meet its own code.
type rewriter struct {
	standIns map[string]bool
	edits    []func()
	isEdited map[any]bool // by slot or node
}

func (r *rewriter) edit(place any, apply func()) {
	if !r.isEdited[place] {
		r.isEdited[place] = true
		r.edits = append(r.edits, apply)
	}
}

func (r *rewriter) visit(node any) bool {
	if c, ok := choiceOf(node); ok {
		r.findShims(c)
		r.hideStandIns(c.condition)
		return true
	}
	switch n := node.(type) {
	case *ast.UnaryExpression, *ast.BinaryExpression:
		r.hideStandIns(new(n.(ast.Expression)))
	case *ast.AssignExpression:
		r.findDefaultValue(n)
	case *ast.BlockStatement:
		r.findEarlyReturns(n.List)
	}
	return true
}

func (r *rewriter) hideStandIns(condition *ast.Expression) {
	if len(r.standIns) == 0 {
		return
	}
	for _, p := range probesOf(condition, true) {
		if isTypeOfProperty := p.operator == token.TYPEOF && p.owner != nil; isTypeOfProperty || r.standIns[p.name] {
			r.filter(p, "unlessStandIn")
		}
	}
}

// filter passes a probe's value and further arguments to a function of Global, which may hide that value.
func (r *rewriter) filter(p probe, function string, arguments ...ast.Expression) {
	r.edit(p.slot, func() {
		value := *p.slot
		at := value.Idx0()
		if p.operator == token.IN {
			*p.slot = call("within", value, literal(p.name, at), helper(function, at))
			return
		}
		*p.slot = call(function, value, arguments...)
		if _, isVariable := value.(*ast.Identifier); isVariable && p.operator == token.TYPEOF { // it may be undeclared
			typeOf := &ast.UnaryExpression{Operator: token.TYPEOF, Idx: at, Operand: value}
			*p.slot = &ast.ConditionalExpression{
				Test:       &ast.BinaryExpression{Operator: token.STRICT_EQUAL, Left: typeOf, Right: literal("undefined", at)},
				Consequent: &ast.UnaryExpression{Operator: token.VOID, Idx: at, Operand: literal("", at)},
				Alternate:  *p.slot,
			}
		}
	})
}

// call returns a call of a function of Global, at the position of its first argument.
func call(function string, first ast.Expression, rest ...ast.Expression) *ast.CallExpression {
	at := first.Idx0()
	arguments := append([]ast.Expression{first}, rest...)
	return &ast.CallExpression{Callee: helper(function, at), ArgumentList: arguments, LeftParenthesis: at, RightParenthesis: at}
}

func helper(name string, at file.Idx) ast.Expression {
	return &ast.DotExpression{
		Left:       &ast.Identifier{Name: Global, Idx: at},
		Identifier: ast.Identifier{Name: unistring.String(name), Idx: at},
	}
}

func literal(value string, at file.Idx) ast.Expression {
	return &ast.StringLiteral{Idx: at, Value: unistring.String(value)}
}
