// Package syntaxtree walks goja's syntax trees. It uses reflection because goja has no visitor.
package syntaxtree

import "reflect"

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
		for f, value := range v.Fields() {
			if IsSyntax(f) {
				inspect(value, visit)
			}
		}
	}
}
