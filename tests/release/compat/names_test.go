package compat_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
)

// exportedNames lists the importable packages outside tests/ and their exported names, such as
// "runtime/cache" and "runtime/cache.Options.Logger". It only parses, so it covers every platform.
//
// The fields and methods of an internal or unexported type count under each public type that
// embeds it or is declared from it.
func exportedNames(t *testing.T, tree fs.FS) surface {
	t.Helper()
	d := declarations{members: map[string][]string{}, includes: map[string][]string{}}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (name == "tests" || slices.Contains([]string{"testdata", "node_modules", ".git"}, entry.Name())):
			return fs.SkipDir
		case entry.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
		if err == nil && file.Name.Name != "main" {
			d.addFile(path.Dir(name), file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	names := surface{}
	for _, dir := range d.packages {
		if isPublic(dir) && !names[dir] {
			names[dir] = true
			d.collect(names, dir, dir, nil)
		}
	}
	return names
}

// declarations describes packages ("dir"), types ("dir.Type") and fields ("dir.Type.Field").
type declarations struct {
	packages []string
	members  map[string][]string // the names that each declares
	includes map[string][]string // the types that each embeds or is declared from
}

func isPublic(declaration string) bool {
	dir, name, isType := strings.Cut(declaration, ".")
	return !strings.Contains("/"+dir+"/", "/internal/") && (!isType || token.IsExported(name))
}

// collect adds the exported members of owner to names, under prefix.
func (d *declarations) collect(names surface, prefix, owner string, visiting []string) {
	if slices.Contains(visiting, owner) {
		return
	}
	visiting = append(visiting, owner)
	for _, member := range d.members[owner] {
		if token.IsExported(member) {
			names[prefix+"."+member] = true
			d.collect(names, prefix+"."+member, owner+"."+member, visiting)
		}
	}
	for _, included := range d.includes[owner] {
		if !isPublic(included) {
			d.collect(names, prefix, included, visiting)
		}
	}
}

func (d *declarations) addFile(dir string, file *ast.File) {
	d.packages = append(d.packages, dir)
	s := scope{dir, file}
	for _, decl := range file.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			owner := dir
			if decl.Recv != nil {
				owner = s.typeName(decl.Recv.List[0].Type)
			}
			d.add(owner, decl.Name)
		case *ast.GenDecl:
			for _, spec := range decl.Specs {
				switch spec := spec.(type) {
				case *ast.ValueSpec:
					d.add(dir, spec.Names...)
				case *ast.TypeSpec:
					owner := dir + "." + spec.Name.Name
					d.add(dir, spec.Name)
					d.includes[owner] = append(d.includes[owner], s.typeName(spec.Type))
					d.addFields(s, owner, spec.Type)
				}
			}
		}
	}
}

func (d *declarations) add(owner string, names ...*ast.Ident) {
	for _, name := range names {
		d.members[owner] = append(d.members[owner], name.Name)
	}
}

// addFields adds the fields of a struct literal or the methods of an interface literal.
func (d *declarations) addFields(s scope, owner string, literal ast.Expr) {
	var fields []*ast.Field
	switch literal := literal.(type) {
	case *ast.StructType:
		fields = literal.Fields.List
	case *ast.InterfaceType:
		fields = literal.Methods.List
	}
	for _, field := range fields {
		d.add(owner, field.Names...)
		for _, name := range field.Names {
			d.addFields(s, owner+"."+name.Name, field.Type)
		}
		if embedded := s.typeName(field.Type); field.Names == nil && embedded != "" {
			d.members[owner] = append(d.members[owner], path.Ext(embedded)[1:])
			d.includes[owner] = append(d.includes[owner], embedded)
		}
	}
}

// scope resolves the type names in one file.
type scope struct {
	dir  string
	file *ast.File
}

// typeName returns "dir.Type" for a named type or a pointer to one, and otherwise "".
func (s scope) typeName(expr ast.Expr) string {
	switch expr := expr.(type) {
	case *ast.Ident:
		return s.dir + "." + expr.Name
	case *ast.StarExpr:
		return s.typeName(expr.X)
	case *ast.IndexExpr:
		return s.typeName(expr.X)
	case *ast.IndexListExpr:
		return s.typeName(expr.X)
	case *ast.SelectorExpr:
		qualifier := expr.X.(*ast.Ident).Name
		for _, spec := range s.file.Imports {
			dir := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module+"/")
			if spec.Name == nil && path.Base(dir) == qualifier || spec.Name != nil && spec.Name.Name == qualifier {
				return dir + "." + expr.Sel.Name
			}
		}
		return qualifier + "." + expr.Sel.Name
	}
	return ""
}
