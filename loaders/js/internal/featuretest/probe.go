package featuretest

import (
	"github.com/dop251/goja/ast"
	"github.com/dop251/goja/token"
)

// probe is the part of a condition that tests whether a value exists.
type probe struct {
	slot     *ast.Expression // the value, or the right side of `in`
	name     string          // of the variable or property; empty if it is computed
	owner    ast.Expression  // the object with the property; nil for a variable
	operator token.Token     // TYPEOF, IN or zero
	ifExists bool            // the condition's outcome if the value exists
}

// probesOf returns the probes of a condition. ifExists is false within a negation.
func probesOf(slot *ast.Expression, ifExists bool) []probe {
	switch e := (*slot).(type) {
	case *ast.UnaryExpression:
		switch e.Operator {
		case token.NOT:
			return probesOf(&e.Operand, !ifExists)
		case token.TYPEOF:
			owner, name := reference(e.Operand)
			return []probe{{slot: &e.Operand, name: name, owner: owner, operator: token.TYPEOF, ifExists: ifExists}}
		}
	case *ast.BinaryExpression:
		return binaryProbes(e, ifExists)
	}
	if owner, name := reference(*slot); name != "" {
		return []probe{{slot: slot, name: name, owner: owner, ifExists: ifExists}}
	}
	return nil
}

func binaryProbes(e *ast.BinaryExpression, ifExists bool) []probe {
	switch e.Operator {
	case token.LOGICAL_AND, token.LOGICAL_OR:
		return append(probesOf(&e.Left, ifExists), probesOf(&e.Right, ifExists)...)
	case token.IN:
		if name := text(e.Left); name != "" {
			return []probe{{slot: &e.Right, name: name, owner: e.Right, operator: token.IN, ifExists: ifExists}}
		}
	case token.EQUAL, token.STRICT_EQUAL, token.GREATER: // a minifier writes typeof x > "u"
		return comparedProbes(e, ifExists)
	case token.NOT_EQUAL, token.STRICT_NOT_EQUAL, token.LESS:
		return comparedProbes(e, !ifExists)
	}
	return nil
}

// comparedProbes takes a comparison for an equality.
func comparedProbes(e *ast.BinaryExpression, ifExists bool) []probe {
	for _, sides := range [][2]*ast.Expression{{&e.Left, &e.Right}, {&e.Right, &e.Left}} {
		value, constant := sides[0], *sides[1]
		switch typeName := text(constant); {
		case isUnary(*value, token.TYPEOF) && typeName != "":
			return probesOf(value, ifExists == (typeName != "undefined" && typeName != "u"))
		case isNullish(constant):
			return probesOf(value, !ifExists)
		}
	}
	return nil
}

// reference returns the name of a variable or a property, and the latter's object.
func reference(e ast.Expression) (owner ast.Expression, name string) {
	switch e := e.(type) {
	case *ast.Identifier:
		return nil, e.Name.String()
	case *ast.DotExpression:
		return e.Left, e.Identifier.Name.String()
	case *ast.BracketExpression:
		return e.Left, text(e.Member)
	case *ast.AssignExpression: // esbuild keeps the left side of ?? and ?. in a variable
		return reference(e.Right)
	case *ast.ConditionalExpression: // and writes a?.b as a == null ? void 0 : a.b
		if isNullish(e.Consequent) {
			return reference(e.Alternate)
		}
	}
	return nil, ""
}

// text returns the value of a string literal, or the empty string.
func text(e ast.Expression) string {
	if literal, ok := e.(*ast.StringLiteral); ok {
		return literal.Value.String()
	}
	return ""
}

func isUnary(e ast.Expression, operator token.Token) bool {
	unary, ok := e.(*ast.UnaryExpression)
	return ok && unary.Operator == operator
}

// isNullish relies on esbuild, which writes undefined as void 0.
func isNullish(e ast.Expression) bool {
	_, isNull := e.(*ast.NullLiteral)
	return isNull || isUnary(e, token.VOID)
}
