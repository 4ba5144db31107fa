package manual_test

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/docs/manual"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const modulePath = "github.com/cocache/cocache/"

// constants evaluates the module's constants from their source, so that unexported ones can be read.
type constants struct {
	root, goroot string
	files        *token.FileSet
	packages     map[string]*types.Package
}

func newConstants(t *testing.T) *constants {
	servicetest.DependOnSources(t)
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	return &constants{
		root:     manual.Root(t),
		goroot:   strings.TrimSpace(string(goroot)),
		files:    token.NewFileSet(),
		packages: map[string]*types.Package{},
	}
}

// find returns the package-level constant with a name such as loaders/capability.maxLogLines.
func (c *constants) find(name string) (*types.Const, error) {
	dir, identifier, _ := strings.Cut(name, ".")
	pkg, err := c.Import(modulePath + dir)
	if err != nil {
		return nil, err
	}
	found, ok := pkg.Scope().Lookup(identifier).(*types.Const)
	if !ok {
		return nil, fmt.Errorf("%s has no package-level constant %q", dir, identifier)
	}
	if kind := found.Val().Kind(); kind != constant.Int && kind != constant.Float {
		return nil, fmt.Errorf("%s is not a number, or depends on a package that constants.Import skips", name)
	}
	return found, nil
}

// Import implements types.Importer. To be quick, it reads only the module, time and math. It ignores the type
// errors that follow from this, because they leave a constant unknown and never wrong.
func (c *constants) Import(importPath string) (*types.Package, error) {
	if pkg := c.packages[importPath]; pkg != nil {
		return pkg, nil
	}
	dir := filepath.Join(c.root, strings.TrimPrefix(importPath, modulePath))
	if importPath == "time" || importPath == "math" {
		dir = filepath.Join(c.goroot, "src", importPath)
	} else if !strings.HasPrefix(importPath, modulePath) {
		return types.NewPackage(importPath, path.Base(importPath)), nil
	}
	files, err := c.parse(dir)
	if err != nil {
		return nil, err
	}
	checker := types.Config{Importer: c, IgnoreFuncBodies: true, Error: func(error) {}}
	c.packages[importPath], _ = checker.Check(importPath, c.files, files, nil)
	return c.packages[importPath], nil
}

// parse reads the files of one platform, so that every machine generates the same page.
func (c *constants) parse(dir string) ([]*ast.File, error) {
	platform := build.Context{GOOS: "linux", GOARCH: "amd64", Compiler: "gc"}
	pkg, err := platform.ImportDir(dir, 0)
	if err != nil {
		return nil, err
	}
	files := make([]*ast.File, len(pkg.GoFiles))
	for i, name := range pkg.GoFiles {
		files[i], err = parser.ParseFile(c.files, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}
