package compat_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// permanentNames lists what a release of a source tree makes permanent: its exported names, and the
// internal types that those reach, with their fields and methods.
func permanentNames(t *testing.T, root string) surface {
	names := exportedNames(t, os.DirFS(root))
	maps.Copy(names, exposureOf(t, root).names())
	return names
}

// TestExportedNames keeps the public Go API from growing by accident.
func TestExportedNames(t *testing.T) {
	t.Parallel()
	old := permanentNames(t, compiledSource(t, released.Last())).require(t,
		"runtime/cocache", "runtime/cocache.Client.Close", "host/admin.Verification.Stale", "internal/httploader.Config.MaxValueBytes")
	current := permanentNames(t, "../../..")
	if faults := reviewFaults(old, current, servicetest.ReadFile(t, "testdata/exported.txt")); len(faults) > 0 {
		t.Errorf("tests/release/compat/testdata/exported.txt must list the exported names that are new since %s. "+
			"If users do not need a name, unexport it, or move it to an internal type that no exported name reaches. Otherwise:\n%s",
			released.Last(), strings.Join(faults, "\n"))
	}
}

// reviewFaults returns the edits after which list has exactly the new names, each with a reason.
func reviewFaults(old, current surface, list string) (faults []string) {
	listed := surface{}
	for line := range strings.Lines(list) {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		name := words[0]
		switch {
		case listed[name]:
			faults = append(faults, "remove the repeated line: "+name)
		case old[name] || !current[name]:
			faults = append(faults, "remove the line, which is not a new exported name: "+name)
		case len(words) == 1 || words[1] == "REASON":
			faults = append(faults, "give a reason after the name: "+name)
		}
		listed[name] = true
	}
	for _, name := range slices.Sorted(maps.Keys(current)) {
		if !old[name] && !listed[name] {
			faults = append(faults, fmt.Sprintf("add the line: %s REASON", name))
		}
	}
	return faults
}

func TestReviewFaults(t *testing.T) {
	old := surface{"p.Old": true}
	current := surface{"p.Old": true, "p.Listed": true, "p.Bare": true, "p.Unlisted": true}
	got := reviewFaults(old, current, "# comment\n\np.Listed why\np.Listed again\np.Bare\np.Old why\np.Gone why\n")
	want := []string{
		"remove the repeated line: p.Listed",
		"give a reason after the name: p.Bare",
		"remove the line, which is not a new exported name: p.Old",
		"remove the line, which is not a new exported name: p.Gone",
		"add the line: p.Unlisted REASON",
	}
	if !slices.Equal(got, want) {
		t.Errorf("faults = %q, want %q", got, want)
	}
}

func TestNameExtraction(t *testing.T) {
	tree := fstest.MapFS{}
	for name, source := range map[string]string{
		"p/p.go": `package p
			import ("` + module + `/p/internal/hidden"; renamed "` + module + `/q")
			const C, c = 1, 2
			var V int
			func F() { type Local int }
			type T[K any] struct { *base; renamed.Public; Field struct{ Nested int }; private int }
			func (*T[K]) Method() {}
			type base struct { *base; Promoted int }
			type unreachable struct{ Field int }
			type I interface { Method(); private() }
			type Alias = hidden.Type`,
		"p/p_test.go":            "package p; func TestP() {}",
		"p/testdata/data.go":     "not Go",
		"p/internal/hidden/h.go": "package hidden; type Type struct{ Field int }; func (Type) Method() {}",
		"q/q_wasip1.go":          "package q; type Public struct{ Field int }",
		"cmd/main.go":            "package main; func Exported() {}",
		"tests/helper/helper.go": "package helper; func Exported() {}",
	} {
		tree[name] = &fstest.MapFile{Data: []byte(source)}
	}
	got := slices.Sorted(maps.Keys(exportedNames(t, tree)))
	want := strings.Fields(`p p.Alias p.Alias.Field p.Alias.Method p.C p.F p.I p.I.Method
		p.T p.T.Field p.T.Field.Nested p.T.Method p.T.Promoted p.T.Public p.V q q.Public q.Public.Field`)
	if !slices.Equal(got, want) {
		t.Errorf("names = %q, want %q", got, want)
	}
}
