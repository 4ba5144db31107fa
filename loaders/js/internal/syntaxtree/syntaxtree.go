// Package syntaxtree walks goja's syntax trees. It uses reflection because goja has no visitor.
package syntaxtree

import (
	"reflect"
	"sync"
)

// Inspect calls visit for each node under root, and skips the children of a node for
// which it returns false.
func Inspect(root any, visit func(node any) bool) { inspect(reflect.ValueOf(root), visit) }

// IsSyntax reports whether a node's field can hold children. It excludes DeclarationList,
// which repeats nodes of a function's body.
func IsSyntax(f reflect.StructField) bool { return f.IsExported() && f.Name != "DeclarationList" }

func inspect(v reflect.Value, visit func(node any) bool) {
	switch v.Kind() {
	case reflect.Interface:
		inspect(v.Elem(), visit)
	case reflect.Pointer:
		if !v.IsNil() && visit(v.Interface()) {
			inspect(v.Elem(), visit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			inspect(v.Index(i), visit)
		}
	case reflect.Struct:
		for _, i := range syntaxFields(v.Type()) {
			inspect(v.Field(i), visit)
		}
	}
}

// fieldsByType caches syntaxFields, because describing a field costs more than the rest of a walk.
var fieldsByType sync.Map

func syntaxFields(t reflect.Type) (indexes []int) {
	if cached, ok := fieldsByType.Load(t); ok {
		return cached.([]int)
	}
	for f := range t.Fields() {
		if IsSyntax(f) {
			indexes = append(indexes, f.Index[0])
		}
	}
	fieldsByType.Store(t, indexes)
	return indexes
}
