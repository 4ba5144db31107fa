package featuretest

import (
	"slices"

	"github.com/dop251/goja/ast"
	"github.com/dop251/goja/token"

	"github.com/cocache/cocache/loaders/js/internal/syntaxtree"
)

// owners are the names of the objects that a shim can be installed in.
var owners = []string{"globalThis", "self", "global", "window", "process", "Intl"}

// choice is a condition with the code that runs for each outcome. That code is a slot of an expression, statements or nil.
type choice struct {
	condition       *ast.Expression
	ifTrue, ifFalse any
}

// choiceOf needs no case for ??, ??= and ||=, which esbuild has rewritten.
func choiceOf(node any) (choice, bool) {
	switch n := node.(type) {
	case *ast.IfStatement:
		return choice{&n.Test, n.Consequent, n.Alternate}, true
	case *ast.ConditionalExpression:
		return choice{&n.Test, &n.Consequent, &n.Alternate}, true
	case *ast.BinaryExpression:
		switch n.Operator {
		case token.LOGICAL_AND:
			return choice{condition: &n.Left, ifTrue: &n.Right}, true
		case token.LOGICAL_OR:
			return choice{condition: &n.Left, ifFalse: &n.Right}, true
		}
	}
	return choice{}, false
}

// shimProbes yields each probe of something that may have a shim, with the code that runs if that is missing.
func (c choice) shimProbes(yield func(p probe, ifMissing any) bool) {
	for _, p := range probesOf(c.condition, true) {
		ifMissing := c.ifTrue
		if p.ifExists {
			ifMissing = c.ifFalse
		}
		if slices.Contains(shimmed, p.name) && !yield(p, ifMissing) {
			return
		}
	}
}

// findShims finds `if (!globalThis.x) globalThis.x = shim`, and the expression `globalThis.process || { env }`.
func (r *rewriter) findShims(c choice) {
	for p, ifMissing := range c.shimProbes {
		if slot, ok := ifMissing.(*ast.Expression); ok && p.name == "process" && hasKey(*slot, "env") {
			r.admitValue(p, slot, p.name)
		}
		syntaxtree.Inspect(ifMissing, func(node any) bool {
			switch n := node.(type) {
			case *ast.AssignExpression:
				if _, name := reference(n.Left); p.isTarget(n.Left) {
					r.admitValue(p, &n.Right, name)
				}
			case *ast.CallExpression:
				if p.isDefinedBy(n) {
					r.admit(p)
					r.edit(n, func() { *n = *call("completeIn", new(*n), literal(p.name, n.Idx0())) })
				}
			}
			return true
		})
	}
}

// findDefaultValue finds `globalThis.x = globalThis.x || shim`.
func (r *rewriter) findDefaultValue(assignment *ast.AssignExpression) {
	c, ok := choiceOf(assignment.Right)
	if !ok {
		return
	}
	_, name := reference(assignment.Left)
	for p, ifMissing := range c.shimProbes {
		if slot, ok := ifMissing.(*ast.Expression); ok && p.isTarget(assignment.Left) {
			r.admitValue(p, slot, name)
		}
	}
}

// findEarlyReturns finds `if (globalThis.x) return; globalThis.x = shim`.
func (r *rewriter) findEarlyReturns(statements []ast.Statement) {
	for i, statement := range statements {
		guard, ok := statement.(*ast.IfStatement)
		if !ok {
			continue
		}
		last := guard.Consequent
		if block, ok := last.(*ast.BlockStatement); ok && len(block.List) > 0 {
			last = block.List[len(block.List)-1]
		}
		if _, returns := last.(*ast.ReturnStatement); returns {
			r.findShims(choice{condition: &guard.Test, ifFalse: statements[i+1:]})
		}
	}
}

// admit makes a probe miss the platform's value.
func (r *rewriter) admit(p probe) {
	arguments := []ast.Expression{literal(p.name, (*p.slot).Idx0())}
	if owner := stored(p.owner); isPath(owner) { // evaluating it again has no effect
		arguments = append(arguments, owner)
	}
	r.filter(p, "beforeShim", arguments...)
}

// admitValue also lets the shim inherit what it lacks. name is what the shim replaces.
func (r *rewriter) admitValue(p probe, shim *ast.Expression, name string) {
	r.admit(p)
	r.edit(shim, func() { *shim = call("complete", *shim, literal(name, (*shim).Idx0())) })
}

// isTarget reports whether assigning to target supplies what p tests for.
func (p probe) isTarget(target ast.Expression) bool {
	owner, name := reference(target)
	if owner == nil { // a variable of that name is more often a parameter with a default
		return name == p.name && name != "env" && p.operator == token.TYPEOF
	}
	suppliesEnv := name == "process" && p.name == "env"
	return (name == p.name || suppliesEnv) && p.isOwner(owner)
}

// isDefinedBy recognizes Object.defineProperty(globalThis, "x", …) and Object.assign(globalThis, { x }).
func (p probe) isDefinedBy(c *ast.CallExpression) bool {
	_, function := reference(c.Callee)
	if !slices.Contains([]string{"assign", "defineProperty", "defineProperties"}, function) || len(c.ArgumentList) < 2 {
		return false
	}
	return p.isOwner(c.ArgumentList[0]) && (text(c.ArgumentList[1]) == p.name || hasKey(c.ArgumentList[1], p.name))
}

func (p probe) isOwner(e ast.Expression) bool {
	_, name := reference(e)
	_, probed := reference(stored(p.owner))
	return slices.Contains(owners, name) || name != "" && name == probed
}

// stored returns the variable in which an assignment keeps its value, or else e.
func stored(e ast.Expression) ast.Expression {
	if assignment, ok := e.(*ast.AssignExpression); ok {
		return assignment.Left
	}
	return e
}

// isPath reports whether e has the form a or a.b.c.
func isPath(e ast.Expression) bool {
	switch e := e.(type) {
	case *ast.Identifier, *ast.ThisExpression:
		return true
	case *ast.DotExpression:
		return isPath(e.Left)
	}
	return false
}

func hasKey(e ast.Expression, key string) bool {
	object, ok := e.(*ast.ObjectLiteral)
	return ok && slices.ContainsFunc(object.Value, func(property ast.Property) bool {
		switch property := property.(type) {
		case *ast.PropertyShort:
			return property.Name.Name.String() == key
		case *ast.PropertyKeyed:
			return text(property.Key) == key
		}
		return false
	})
}
