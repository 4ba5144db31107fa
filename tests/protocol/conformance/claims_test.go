package conformance

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// promises are counted by group.
var promises = map[string]int{"A": 47, "B": 19, "C": 18, "D": 34, "E": 21, "F": 27, "G": 20, "H": 29, "I": 18, "J": 42, "K": 40,
	"L": 16, "M": 14, "N": 7, "O": 14, "P": 7, "Q": 21,
	"R": 8, "S": 7, "T": 8, "U": 9, "V": 5, "W": 8, "X": 9, "Y": 8, "Z": 11}

// row is one promise of CLAIMS.md.
type row struct{ id, says, checked string }

var (
	rowLine  = regexp.MustCompile(`^\| ([A-Z]\d+) \| (.+) \| (.+) \|$`)
	testName = regexp.MustCompile("`(Test\\w+)`")
	script   = regexp.MustCompile("`([\\w-]+\\.txtar)`")
	section  = regexp.MustCompile(`\]\([\w./-]+\.md#[\w-]+\)`)
	scenario = regexp.MustCompile(`^\| (.+\.) \| (.+) \|$`)
)

// TestEveryPromiseIsChecked: CLAIMS.md has every id once, and what it names
// exists: a claim of this package's tables, a test, or a script of tests/script. A row
// that only links to the manual must say that it is not checked.
func TestEveryPromiseIsChecked(t *testing.T) {
	rows, tests, claimed := readRows(t), testNames(t), claimedIDs()
	how := map[string]map[string]int{} // by group and way
	for _, r := range rows {
		ways, fault := judge(r, tests, claimed)
		if fault != "" {
			t.Errorf("CLAIMS.md: %s: %s", r.id, fault)
		}
		group := r.id[:1]
		if how[group] == nil {
			how[group] = map[string]int{}
		}
		for way := range ways {
			how[group][way]++
		}
		delete(claimed, r.id)
	}
	for id := range claimed {
		t.Errorf("claim %s is in no row of CLAIMS.md", id)
	}
	for _, group := range slices.Sorted(maps.Keys(promises)) {
		for n := 1; n <= promises[group]; n++ {
			if !slices.ContainsFunc(rows, func(r row) bool { return r.id == fmt.Sprint(group, n) }) {
				t.Errorf("CLAIMS.md has no row for %s%d", group, n)
			}
		}
		t.Logf("%s: %d promises are checked (%d by claims here, %d by other tests) and %d are not", group,
			promises[group]-how[group]["unchecked"], how[group]["claim"], how[group]["test"], how[group]["unchecked"])
	}
}

// TestEveryScenarioIsStaged: what CLAIMS.md names for a scenario exists.
func TestEveryScenarioIsStaged(t *testing.T) {
	text, err := os.ReadFile("CLAIMS.md")
	if err != nil {
		t.Fatal(err)
	}
	tests, staged := testNames(t), 0
	_, scenarios, _ := strings.Cut(string(text), "\n# Scenarios\n")
	for line := range strings.Lines(scenarios) {
		m := scenario.FindStringSubmatch(strings.TrimSpace(line))
		if m == nil {
			continue
		}
		staged++
		if _, fault := judge(row{id: m[1], checked: m[2]}, tests, nil); fault != "" {
			t.Errorf("CLAIMS.md: %s: %s", m[1], fault)
		}
	}
	if staged < 17 {
		t.Errorf("%d scenarios", staged)
	}
	t.Logf("%d scenarios", staged)
}

// judge answers in which ways a promise is checked, and what is wrong with them.
func judge(r row, tests, claimed map[string]bool) (ways map[string]bool, fault string) {
	ways = map[string]bool{}
	if strings.Contains(r.checked, "claim") {
		ways["claim"] = true
		if !claimed[r.id] {
			return ways, "no claim has this id"
		}
	} else if claimed[r.id] {
		return ways, "a claim has this id: say so"
	}
	for _, m := range testName.FindAllStringSubmatch(r.checked, -1) {
		ways["test"] = true
		if !tests[m[1]] {
			return ways, "there is no test " + m[1]
		}
	}
	for _, m := range script.FindAllStringSubmatch(r.checked, -1) {
		ways["test"] = true
		if _, err := os.Stat(filepath.Join("../../script/testdata", m[1])); err != nil {
			return ways, "there is no script " + m[1]
		}
	}
	switch unchecked := strings.HasPrefix(r.checked, "not checked; "); {
	case unchecked && (len(ways) > 0 || !section.MatchString(r.checked)):
		return ways, "a row that is not checked must only link to a section of the manual"
	case unchecked:
		ways["unchecked"] = true
	case len(ways) == 0:
		return ways, fmt.Sprintf("%q names no claim, test or script", r.checked)
	}
	return ways, ""
}

func TestLinkIsNoCheck(t *testing.T) {
	const link = "[Joins](../../../docs/reference/namespace-types.md#joins)"
	for checked, valid := range map[string]bool{
		link:                            false,
		"not checked; " + link:          true,
		"`TestX`; " + link:              true,
		"not checked; `TestX`; " + link: false,
		"not checked; no reason":        false,
	} {
		if _, fault := judge(row{checked: checked}, map[string]bool{"TestX": true}, nil); (fault == "") != valid {
			t.Errorf("%s: fault %q, want valid = %t", checked, fault, valid)
		}
	}
}

// readRows reads CLAIMS.md; every id may be there once.
func readRows(t *testing.T) []row {
	t.Helper()
	text, err := os.ReadFile("CLAIMS.md")
	if err != nil {
		t.Fatal(err)
	}
	var rows []row
	seen := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		m := rowLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		if seen[m[1]] {
			t.Errorf("CLAIMS.md: %s is there twice", m[1])
		}
		seen[m[1]] = true
		rows = append(rows, row{m[1], m[2], m[3]})
	}
	return rows
}

// claimedIDs are the ids of this package's claims.
func claimedIDs() map[string]bool {
	ids := map[string]bool{}
	for _, group := range groups {
		for _, c := range group {
			for id := range strings.FieldsSeq(c.ids) {
				ids[id] = true
			}
		}
	}
	return ids
}

// testNames are the tests of the whole module.
func testNames(t *testing.T) map[string]bool {
	t.Helper()
	names := map[string]bool{}
	visit := func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && d.Name() == "node_modules" {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(name, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil {
				names[f.Name.Name] = true
			}
		}
		return nil
	}
	// Listing the root would make the cached result depend on the time of .git.
	for folder := range strings.FieldsSeq("host internal loaders lua runtime sdk tests") {
		if err := filepath.WalkDir("../../../"+folder, visit); err != nil {
			t.Fatal(err)
		}
	}
	return names
}
