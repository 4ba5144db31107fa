package prereq_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestSkipsUsePrereq finds skips that COCACHE_TEST_STRICT would not turn into failures.
func TestSkipsUsePrereq(t *testing.T) {
	tree, checked := os.DirFS("../../.."), 0
	scriptSkip := regexp.MustCompile(`(?m)^\s*(\[.*\]\s*)*skip(\s|$)`)
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (name == "tests/support/prereq" || entry.Name() == "node_modules" || entry.Name() == ".git"):
			return fs.SkipDir
		case entry.IsDir() || path.Ext(name) != ".go" && path.Ext(name) != ".txtar":
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		checked++
		if path.Ext(name) == ".go" {
			for _, line := range plainSkips(t, name, string(source)) {
				t.Errorf("%s:%d: CI would not notice this skip; call prereq.Missing, or prereq.OptIn for a full run", name, line)
			}
		} else if script, _, _ := strings.Cut(string(source), "\n-- "); scriptSkip.MatchString(script) {
			t.Errorf("%s: CI would not notice the skip command; add a command that uses tests/support/prereq, like linux-only", name)
		}
		return nil
	})
	if err != nil || checked == 0 {
		t.Fatalf("checked %d files: %v", checked, err)
	}
}

// plainSkips returns the lines that use a Skip method in a file that imports testing. It allows
// those under -short or the race detector, because CI also runs each package with neither.
func plainSkips(t *testing.T, name, source string) (lines []int) {
	t.Helper()
	if !strings.Contains(source, `"testing"`) && !strings.HasSuffix(name, "_test.go") {
		return nil
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	allowed := map[ast.Node]bool{}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.IfStmt:
			allowed[node.Body] = slices.Contains([]string{"testing.Short()", "raceEnabled"}, types.ExprString(node.Cond))
		case *ast.SelectorExpr:
			if slices.Contains([]string{"Skip", "Skipf", "SkipNow"}, node.Sel.Name) {
				lines = append(lines, positions.Position(node.Pos()).Line)
			}
		}
		return !allowed[node]
	})
	return lines
}

func TestPlainSkips(t *testing.T) {
	got := plainSkips(t, "x_test.go", `package x
		func TestX(t *testing.T) {
			if testing.Short() { t.Skip() }
			if raceEnabled { t.Skip() }
			if testing.Short() || missing { t.Skip() }
			if testing.Short() {} else { t.Skipf("") }
			w.T.SkipNow()
		}`)
	if want := []int{5, 6, 7}; !slices.Equal(got, want) {
		t.Errorf("lines = %v, want %v", got, want)
	}
}
