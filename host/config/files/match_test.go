package files

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config/field"
)

func TestMatch(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a[b]*") // which is a folder, and no pattern
	for _, file := range []string{"t/one.yaml", "t/two.yaml", "t/.#two.yaml", "t/notes.txt", "t/deep.yaml/cache.yaml", "t/other/cache.yaml", "t/empty/x"} {
		path := filepath.Join(dir, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("gone", filepath.Join(dir, "t/link.yml")); err != nil {
		t.Fatal(err)
	}
	for pattern, want := range map[string]string{
		"t/*.yaml":          "t/one.yaml t/two.yaml",
		"./t/t?o.yaml":      "t/two.yaml",
		"t/*/cache.yaml":    "t/deep.yaml/cache.yaml t/other/cache.yaml",
		"*/*/*.yaml":        "t/deep.yaml/cache.yaml t/other/cache.yaml",
		"t/[no]*.*":         "t/notes.txt t/one.yaml",
		"t/*.json":          "",
		"t/*.yml":           "t/link.yml", // so that reading it fails
		"t/none.yaml":       "t/none.yaml",
		"t/../t/one.yaml":   "t/one.yaml",
		"none/*.yaml":       "directory none: no such file or directory",
		"t/one.yaml/*.yaml": "directory t/one.yaml: not a directory",
		"t/**/*.yaml":       "** is not supported; use one * for each directory level",
		"t/[":               "\"[\" is not a valid pattern; the wildcards are *, ? and [ab]",
	} {
		found, err := match(field.NewReader(nil), dir, pattern)
		got := strings.Join(found, " ")
		if err != nil {
			got = err.Error()
		}
		if got = strings.ReplaceAll(got, dir+"/", ""); got != want {
			t.Errorf("%s: %s\nwant %s", pattern, got, want)
		}
	}
}

// TestMatchNotes: whoever watches sees new files where a pattern looks.
func TestMatchNotes(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "t"), 0o755); err != nil {
		t.Fatal(err)
	}
	r := field.NewReader(nil)
	if _, err := match(r, dir, "*/*.yaml"); err != nil {
		t.Fatal(err)
	}
	if want := []string{dir, filepath.Join(dir, "t")}; !slices.Equal(r.Files(), want) {
		t.Errorf("noted %v, want %v", r.Files(), want)
	}
}
