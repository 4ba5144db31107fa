package arch_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/lua"
	"github.com/cocache/cocache/tests/support/luaheader"
)

// Every invariant of docs/internals/invariants.md names tests that exist, and every script keeps
// invariants that exist.
func TestInvariantsAreTested(t *testing.T) {
	page, err := os.ReadFile("../../docs/internals/invariants.md")
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	tests := runtimeTests(t)
	for _, item := range strings.Split(string(page), "\n### ")[1:] {
		number, _, _ := strings.Cut(item, " ")
		known[number] = true
		named := regexp.MustCompile("`(Test\\w+)`").FindAllStringSubmatch(item, -1)
		if len(named) == 0 {
			t.Errorf("%s names no test", number)
		}
		for _, name := range named {
			if !tests[name[1]] {
				t.Errorf("%s names %s, which does not exist", number, name[1])
			}
		}
	}
	if len(known) < 12 {
		t.Errorf("found only %d invariants", len(known))
	}
	for _, script := range []string{lua.Read, lua.Fill, lua.Release, lua.Reclaim, lua.Put, lua.Invalidate, lua.Delete,
		lua.PutIfMatch, lua.PutIfNewer, lua.DropIfNewer, lua.SetRead, lua.SetAdd, lua.SetRemove, lua.SetReplace} {
		header, err := luaheader.Parse(script)
		if err != nil {
			t.Error(err)
		}
		for _, number := range header.Keeps {
			if !known[number] {
				t.Errorf("%s keeps %s, which is no invariant", header.Verb, number)
			}
		}
	}
}

// runtimeTests are the names of the tests of the engine and the service, and of those that need a replicated Redis or PostgreSQL.
func runtimeTests(t *testing.T) map[string]bool {
	names := map[string]bool{}
	collect := func(name string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && strings.HasPrefix(f.Name.Name, "Test") {
				names[f.Name.Name] = true
			}
		}
		return nil
	}
	for _, root := range []string{"../../runtime", "../../host/internal", "../protocol/failover", "../../loaders/internal/postgres", "../../internal/bodystore"} {
		if err := filepath.WalkDir(root, collect); err != nil {
			t.Fatal(err)
		}
	}
	return names
}
