package compat_test

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// handles are internal types of which users cannot get a working value. They occur only in options
// that the host fills, and nothing exported returns one. Only their names must stay.
var handles = []string{"host/internal/deploy.Manager", "host/internal/tenants.Manager"}

// TestInternalTypes covers what apidiff does not: the internal types that exported names reach.
func TestInternalTypes(t *testing.T) {
	t.Parallel()
	current := exposureOf(t, "../../..")
	for _, release := range released.All() {
		t.Run(release.String(), func(t *testing.T) {
			old := exposureOf(t, compiledSource(t, release))
			wantSuperset(t, old.members, current.members)
			if release != released.Last() {
				return
			}
			old.members.require(t, "host/internal/routes.Spec.Path field string")
			old.mentions.require(t, "host/config.Route mentions host/internal/routes.Spec")
			for _, mention := range current.mentions.without(old.mentions) {
				t.Errorf("%s, which the next release would make permanent; unexport the name, or give it a public type", mention)
			}
		})
	}
}

var exposures memo[exposure] // by the root of the source tree

// exposureOf describes a source tree, once for all tests.
func exposureOf(t *testing.T, root string) exposure {
	t.Helper()
	return exposures.get(root, func() exposure { return expose(publicPackages(t, root), handles) })
}

// publicPackages loads the types of a source tree's importable packages outside tests/.
func publicPackages(t *testing.T, root string) []*types.Package {
	t.Helper()
	shell := servicetest.Shell{Dir: root}
	paths := strings.Fields(shell.Run(t, "go", "list", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./..."))
	paths = slices.DeleteFunc(paths, func(path string) bool {
		dir := strings.TrimPrefix(path, module+"/")
		return !isPublic(dir) || strings.HasPrefix(dir, "tests/") || strings.Contains(dir, "node_modules/")
	})
	files := map[string]string{}
	for line := range strings.Lines(shell.Run(t, "go", append([]string{"list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)...)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
	var packages []*types.Package
	for _, path := range paths {
		p, err := compiled.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		packages = append(packages, p)
	}
	return packages
}

// The two packages of a small module, which TestInternalTypeChanges edits.
const (
	hiddenSource = `package hidden
		type Spec struct { Path string; Rules map[string][]*Rule; base; Owner *Handle; private Secret }
		type base struct { Promoted int }
		type Rule struct { Limit int; Next *Rule; Level Level }
		func (Rule) Match(path string) Box[Result] { return Box[Result]{} }
		type Box[T any] struct { Value T }
		type Result struct { Score int }
		type Level int
		type Handle struct { Wiring int }
		type Secret struct { Unreachable int }
		type Source interface { Read() }
		type Behind struct { Deep int }`
	publicSource = `package public
		import "hidden"
		type Route = hidden.Spec
		type Options struct { Name string; Source hidden.Source }
		func Open() result { return result{} }
		type result struct { Behind func() hidden.Behind }`
)

type importerFunc func(path string) (*types.Package, error)

func (f importerFunc) Import(path string) (*types.Package, error) { return f(path) }

// exposeSources replaces text in the small module, and describes the result.
func exposeSources(t *testing.T, replacements ...string) exposure {
	t.Helper()
	var last *types.Package
	for _, p := range []struct{ dir, source string }{{"internal/hidden", hiddenSource}, {"public", publicSource}} {
		positions := token.NewFileSet()
		file, err := parser.ParseFile(positions, p.dir, strings.NewReplacer(replacements...).Replace(p.source), 0)
		if err != nil {
			t.Fatal(err)
		}
		config := types.Config{Importer: importerFunc(func(string) (*types.Package, error) { return last, nil })}
		checked, err := config.Check(module+"/"+p.dir, positions, []*ast.File{file}, nil)
		if err != nil {
			t.Fatal(err)
		}
		last = checked
	}
	return expose([]*types.Package{last}, []string{"internal/hidden.Handle"})
}

func TestInternalTypeChanges(t *testing.T) {
	old := exposeSources(t)
	for _, c := range []struct{ name, from, to, want string }{
		{"removed field", "Path string;", "", "hidden.Spec.Path field string"},
		{"field of another type", "Path string", "Path []byte", "hidden.Spec.Path field string"},
		{"removed promoted field", "Promoted int", "", "hidden.Spec.Promoted field int"},
		{"field behind a map", "Limit int;", "", "hidden.Rule.Limit field int"},
		{"field behind a method and a type argument", "Score int", "", "hidden.Result.Score field int"},
		{"field of a generic type", "Value T", "", "hidden.Box.Value field T0"},
		{"field behind an unexported type", "Deep int", "", "hidden.Behind.Deep field int"},
		{"removed method", "Match", "match", "hidden.Rule.Match method"},
		{"new parameter", "path string", "path, host string", "hidden.Rule.Match method"},
		{"pointer receiver", "(Rule)", "(*Rule)", "hidden.Rule.Match value method"},
		{"other underlying type", "Level int", "Level string", "hidden.Level is int"},
		{"new method of an interface", "Read()", "Read(); Close()", "hidden.Source is interface"},
		{"renamed handle", "Handle", "Manager", "hidden.Handle"},
		{"new alias", "type Route", "type Rule = hidden.Rule; type Route", "public.Rule mentions internal/hidden.Rule"},
		{"new field", "Name string", "Name string; Specs []hidden.Spec", "public.Options.Specs mentions internal/hidden.Spec"},
		{"new function", "func Open", "func Use(func(*hidden.Secret)) {}; func Open", "public.Use mentions internal/hidden.Secret"},
		{"new method", "func Open", "func (*Options) Level() (l hidden.Level) { return }; func Open", "public.Options.Level mentions internal/hidden.Level"},
		{"new variable", "func Open", "var Default hidden.Box[int]; func Open", "public.Default mentions internal/hidden.Box"},
		{"new field of an unexported type", "Behind func", "Rule hidden.Rule; Behind func", "public.Open mentions internal/hidden.Rule"},
		{"new field of an internal type", "Path string", "Path, Host string", "hidden.Spec.Host"},
		{"new promoted field", "Promoted int", "Promoted, Added int", "hidden.Spec.Added"},
		{"new method of an internal type", "type Level int", "type Level int; func (*Level) Raise() {}", "hidden.Level.Raise"},
		{"newly reachable type", "Score int", "Score int; Secret Secret", "hidden.Secret.Unreachable"},

		{"new unexported field", "Path string", "Path, host string", ""},
		{"new field of an unreachable type", "Unreachable int", "Unreachable, Added int", ""},
		{"renamed parameter", "path string", "url string", ""},
		{"renamed embedded type", "base", "common", ""},
		{"unreachable field", "Unreachable int", "", ""},
		{"field of a handle", "Wiring int", "", ""},
		{"new name with a public type", "func Open", "var Default Options; func Open", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			if !strings.Contains(hiddenSource+publicSource, c.from) {
				t.Fatalf("the sources lack %q", c.from)
			}
			current := exposeSources(t, c.from, c.to)
			removed, added := old.members.without(current.members), current.names().without(old.names())
			faults := strings.Join(slices.Concat(removed, added, current.mentions.without(old.mentions)), "\n")
			if !strings.Contains(faults, c.want) || (faults == "") != (c.want == "") {
				t.Errorf("faults = %q, want %q", faults, c.want)
			}
		})
	}
}
