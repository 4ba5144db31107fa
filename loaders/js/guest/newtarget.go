package guest

import (
	"reflect"
	"slices"
	"strings"

	"github.com/dop251/goja/ast"
	"github.com/dop251/goja/parser"

	"github.com/cocache/cocache/loaders/js/internal/syntaxtree"
)

const (
	newTargetVariable = "__cocacheNewTarget"
	newTargetValue    = "new.target && {}.isPrototypeOf.call(new.target.prototype, this) ? new.target : void 0"
)

// fixNewTarget works around a defect of goja: a function that a constructor calls inherits
// its new.target. A function that uses new.target therefore checks on entry that its receiver
// is an instance of it. Class constructors need no check, because they are always called with new.
func fixNewTarget(tree *ast.Program) (err error) {
	if !strings.Contains(tree.File.Source(), "new.target") {
		return nil
	}
	inClass := map[*ast.FunctionLiteral]bool{}
	syntaxtree.Inspect(tree.Body, func(node any) bool {
		switch n := node.(type) {
		case *ast.MethodDefinition:
			inClass[n.Body] = true
		case *ast.FunctionLiteral:
			if err == nil && !inClass[n] && replaceNewTarget(reflect.ValueOf(n.Body)) {
				err = declareNewTarget(n.Body)
			}
		}
		return true
	})
	return err
}

// replaceNewTarget substitutes the variable outside nested functions, and reports whether it did.
func replaceNewTarget(v reflect.Value) (found bool) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		switch n := v.Interface().(type) {
		case *ast.FunctionLiteral:
			return false
		case *ast.MetaProperty:
			v.Set(reflect.ValueOf(&ast.Identifier{Name: newTargetVariable, Idx: n.Meta.Idx}))
			return true
		}
		return replaceNewTarget(v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			found = replaceNewTarget(v.Index(i)) || found
		}
	case reflect.Struct:
		for f, value := range v.Fields() {
			found = syntaxtree.IsSyntax(f) && replaceNewTarget(value) || found
		}
	}
	return found
}

// declareNewTarget inserts the variable after directives such as "use strict".
func declareNewTarget(body *ast.BlockStatement) error {
	parsed, err := parser.ParseFunction("", "const "+newTargetVariable+" = "+newTargetValue)
	if err != nil {
		return err
	}
	first := slices.IndexFunc(body.List, func(s ast.Statement) bool { return !isDirective(s) })
	body.List = slices.Insert(body.List, first, parsed.Body.List...)
	return nil
}

func isDirective(s ast.Statement) bool {
	statement, ok := s.(*ast.ExpressionStatement)
	if ok {
		_, ok = statement.Expression.(*ast.StringLiteral)
	}
	return ok
}
