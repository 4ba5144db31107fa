// Package featuretest rewrites a script's tests of whether something exists. They must not find two kinds of values
// that the rest of the script can use:
//
//   - A stand-in is a function of Node's that only throws. Packages extend or wrap such functions without calling them.
//   - The global process would keep a shim from running. The shim's members are merged into it.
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

// Rewrite changes a tree of esbuild's output. standIns has the names that stand-ins may have, and may be empty.
func Rewrite(tree *ast.Program, standIns []string) {
	if len(standIns) == 0 && !strings.Contains(tree.File.Source(), "process") {
		return
	}
	r := rewriter{standIns: standIns, targets: map[any]ast.Expression{}, isEdited: map[*ast.Expression]bool{}}
	syntaxtree.Inspect(tree.Body, r.visit)
	for _, edit := range r.edits {
		edit()
	}
}

// rewriter collects edits, so that its walk does not meet its own code.
type rewriter struct {
	standIns []string
	targets  map[any]ast.Expression // the left sides of assignments, by their right sides
	edits    []func()
	isEdited map[*ast.Expression]bool
}

func (r *rewriter) edit(place *ast.Expression, apply func()) {
	if !r.isEdited[place] {
		r.isEdited[place] = true
		r.edits = append(r.edits, apply)
	}
}

// visit needs no case for ??, ??= and ||=, which esbuild has rewritten.
func (r *rewriter) visit(node any) bool {
	switch n := node.(type) {
	case *ast.AssignExpression:
		r.targets[n.Right] = n.Left
	case *ast.IfStatement:
		r.visitCondition(n, &n.Test, n.Consequent, n.Alternate)
	case *ast.ConditionalExpression:
		r.visitCondition(n, &n.Test, &n.Consequent, &n.Alternate)
	case *ast.UnaryExpression:
		r.visitCondition(n, new(ast.Expression(n)), nil, nil)
	case *ast.BinaryExpression:
		switch n.Operator {
		case token.LOGICAL_AND:
			r.visitCondition(n, &n.Left, &n.Right, nil)
		case token.LOGICAL_OR:
			r.visitCondition(n, &n.Left, nil, &n.Right)
		default:
			r.visitCondition(n, new(ast.Expression(n)), nil, nil)
		}
	}
	return true
}

// visitCondition takes the condition of a node, and the code that runs for each outcome.
func (r *rewriter) visitCondition(node any, condition *ast.Expression, ifTrue, ifFalse any) {
	for _, p := range probesOf(condition, true) {
		isProcess := p.name == "process" || p.name == "env" && p.owner != nil
		switch {
		case slices.Contains(r.standIns, p.name):
			r.filter(p, "unlessStandIn")
		case isProcess && p.ifExists:
			r.findShims(p, node, ifFalse)
		case isProcess:
			r.findShims(p, node, ifTrue)
		}
	}
}

// filter passes a probe's value to a function of Global, which may hide it. An owner that is a variable follows.
func (r *rewriter) filter(p probe, function string) {
	r.edit(p.slot, func() {
		value := *p.slot
		at := value.Idx0()
		if p.operator == token.IN {
			*p.slot = call("within", value, literal(p.name, at), helper(function, at))
			return
		}
		var owner []ast.Expression
		if variable, ok := stored(p.owner).(*ast.Identifier); ok {
			owner = append(owner, variable)
		}
		*p.slot = call(function, value, owner...)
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
