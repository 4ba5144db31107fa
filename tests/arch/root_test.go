package arch_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// No package below host calls back into it. The compiler rules out imports, and this test rules
// out the indirect ways: the root passes on neither a Host nor one of its methods, and defines no
// other type that could implement an interface.
func TestHostOnlyWiresItsParts(t *testing.T) {
	names, err := filepath.Glob("../../host/*.go")
	if err != nil || len(names) == 0 {
		t.Fatalf("found %v: %v", names, err)
	}
	positions := token.NewFileSet()
	var functions []*ast.FuncDecl
	var methods []string // of Host
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(positions, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range file.Decls {
			f, ok := declaration.(*ast.FuncDecl)
			if !ok {
				continue
			}
			switch functions = append(functions, f); receiverType(f) {
			case "":
			case "Host":
				methods = append(methods, f.Name.Name)
			default:
				if f.Name.Name != "Error" && f.Name.Name != "Unwrap" {
					t.Errorf("%s: only Host and errors may have methods", positions.Position(f.Pos()))
				}
			}
		}
	}
	for _, f := range functions {
		ast.PreorderStack(f.Body, nil, func(n ast.Node, stack []ast.Node) bool {
			if name, ok := n.(*ast.Ident); ok && name.Name == "h" && escapes(stack, methods) {
				t.Errorf("%s: the Host or one of its methods is passed on", positions.Position(n.Pos()))
			}
			return true
		})
	}
}

// A part is complete when its constructor returns, so the root sets none of its fields.
func TestHostSetsNoFieldOfAPart(t *testing.T) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "../../host/host.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for n := range ast.Preorder(file) {
		assignment, ok := n.(*ast.AssignStmt)
		if !ok {
			continue
		}
		for _, target := range assignment.Lhs {
			if field, ok := target.(*ast.SelectorExpr); ok && types.ExprString(field.X) != "h" {
				t.Errorf("%s: pass %s to the constructor", positions.Position(target.Pos()), types.ExprString(target))
			}
		}
	}
}

func receiverType(f *ast.FuncDecl) (name string) {
	if f.Recv != nil {
		for n := range ast.Preorder(f.Recv.List[0].Type) {
			if ident, ok := n.(*ast.Ident); ok {
				name = ident.Name
			}
		}
	}
	return name
}

// escapes reports whether the variable h, whose ancestors are given, is used for anything but its
// definition, its return, a field, or a call of a method.
func escapes(ancestors []ast.Node, methods []string) bool {
	switch parent := ancestors[len(ancestors)-1].(type) {
	case *ast.ReturnStmt:
		return false
	case *ast.AssignStmt:
		return parent.Tok != token.DEFINE
	case *ast.SelectorExpr:
		call, ok := ancestors[len(ancestors)-2].(*ast.CallExpr)
		return slices.Contains(methods, parent.Sel.Name) && (!ok || call.Fun != parent)
	}
	return true
}
