package manual_test

import (
	"fmt"
	"go/ast"
	"go/doc"
	"go/doc/comment"
	"go/format"
	"go/parser"
	"go/token"
	"path"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/docs/manual"
)

func TestPageGoSDK(t *testing.T) {
	page := "`wasm` is for [Wasm loaders](loaders-wasm.md), and its [README](../../sdk/wasm/README.md) shows how to " +
		"build one. `process` is for [process plug-ins](loaders.md#process-plug-ins).\n"
	for _, dir := range []string{"sdk/wasm", "sdk/wasm/nethttp", "sdk/process"} {
		page += goPackageSection(t, dir)
	}
	manual.Check(t, "sdk-go.md", "Go SDK", page)
}

func goPackageSection(t *testing.T, dir string) string {
	positions := token.NewFileSet()
	var files []*ast.File
	for name, source := range goSources(t, dir) {
		if path.Dir(name) != dir {
			continue
		}
		file, err := parser.ParseFile(positions, name, source, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	pkg, err := doc.NewFromFiles(positions, files, "github.com/cocache/cocache/"+dir)
	if err != nil {
		t.Fatal(err)
	}

	var code strings.Builder
	declare := func(text string, declaration ast.Decl) {
		code.WriteString("\n\n")
		for line := range strings.Lines(text) {
			code.WriteString(strings.TrimSpace("// "+line) + "\n")
		}
		if err := format.Node(&code, positions, declaration); err != nil {
			t.Fatal(err)
		}
	}
	declareAll := func(values []*doc.Value, funcs []*doc.Func) {
		for _, v := range values {
			declare(v.Doc, v.Decl)
		}
		for _, f := range funcs {
			declare(f.Doc, f.Decl)
		}
	}
	declareAll(append(pkg.Consts, pkg.Vars...), pkg.Funcs)
	for _, typ := range pkg.Types {
		declare(typ.Doc, typ.Decl)
		declareAll(append(typ.Consts, typ.Vars...), append(typ.Funcs, typ.Methods...))
	}
	printer := pkg.Printer()
	printer.DocLinkURL = func(*comment.DocLink) string { return "" }
	overview := printer.Markdown(pkg.Parser().Parse(pkg.Doc))
	return fmt.Sprintf("\n## %s\n\n%s\n```go\nimport %q%s\n```\n", pkg.Name, overview, pkg.ImportPath, &code)
}
