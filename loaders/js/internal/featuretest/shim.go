package featuretest

import (
	"slices"

	"github.com/dop251/goja/ast"

	"github.com/cocache/cocache/loaders/js/internal/syntaxtree"
)

// owners are the names of the objects that a shim can be installed in.
var owners = []string{"globalThis", "self", "global", "window", "process"}

// findShims looks for a shim in the code that runs if p finds nothing. That code is a statement or the slot of an expression.
func (r *rewriter) findShims(p probe, choice, ifMissing any) {
	admit := func(shim *ast.Expression, name string) {
		r.filter(p, "beforeShim")
		r.edit(shim, func() { *shim = call("merge", *shim, literal(name, (*shim).Idx0())) })
	}
	if slot, ok := ifMissing.(*ast.Expression); ok { // globalThis.process || shim
		if _, name := reference(r.targets[choice]); p.isTarget(r.targets[choice]) {
			admit(slot, name)
		} else if p.name == "process" && hasVariables(*slot) {
			admit(slot, p.name)
		}
	}
	syntaxtree.Inspect(ifMissing, func(node any) bool {
		switch n := node.(type) {
		case *ast.AssignExpression:
			if _, name := reference(n.Left); p.isTarget(n.Left) {
				admit(&n.Right, name)
			}
		case *ast.CallExpression:
			if shim := p.definedBy(n); shim != nil {
				admit(shim, p.name)
			}
		}
		return true
	})
}

// isTarget reports whether assigning to target supplies process or its env.
func (p probe) isTarget(target ast.Expression) bool {
	owner, name := reference(target)
	if owner == nil {
		return name == "process"
	}
	_, ownerName := reference(owner)
	suppliesEnv := name == "env" && (p.name == "env" || ownerName == "process")
	return (name == "process" || suppliesEnv) && p.isOwner(owner)
}

// definedBy returns the shim in Object.defineProperty(globalThis, "process", …) or Object.assign(globalThis, …), or nil.
func (p probe) definedBy(c *ast.CallExpression) *ast.Expression {
	_, function := reference(c.Callee)
	switch arguments := c.ArgumentList; {
	case len(arguments) < 2 || !p.isOwner(arguments[0]):
	case function == "assign":
		return member(arguments[1], p.name)
	case function == "defineProperty" && text(arguments[1]) == p.name:
		return member(arguments[len(arguments)-1], "value")
	}
	return nil
}

func (p probe) isOwner(e ast.Expression) bool {
	_, name := reference(e)
	_, probed := reference(stored(p.owner))
	return slices.Contains(owners, name) || name != "" && name == probed
}

// hasVariables reports whether e is an object literal whose env may have members.
func hasVariables(e ast.Expression) bool {
	env := member(e, "env")
	if env == nil {
		return false
	}
	object, isLiteral := (*env).(*ast.ObjectLiteral)
	return !isLiteral || len(object.Value) > 0
}

// member returns the slot of a key's value in an object literal, or nil. It expands a shorthand property to get one.
func member(e ast.Expression, key string) *ast.Expression {
	object, ok := e.(*ast.ObjectLiteral)
	if !ok {
		return nil
	}
	for i, property := range object.Value {
		if short, ok := property.(*ast.PropertyShort); ok && short.Name.Name.String() == key {
			object.Value[i] = &ast.PropertyKeyed{Key: literal(key, short.Idx0()), Kind: ast.PropertyKindValue, Value: &short.Name}
		}
		if keyed, ok := object.Value[i].(*ast.PropertyKeyed); ok && keyed.Kind == ast.PropertyKindValue && text(keyed.Key) == key {
			return &keyed.Value
		}
	}
	return nil
}

// stored returns the variable in which an assignment keeps its value, or else e.
func stored(e ast.Expression) ast.Expression {
	if assignment, ok := e.(*ast.AssignExpression); ok {
		return assignment.Left
	}
	return e
}
