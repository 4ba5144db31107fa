package arch_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	testFile = regexp.MustCompile(`(_test\.go|\.txtar)$|(^tests/|/testdata/).*\.(go|js|ts|py|c|rs|yaml)$`)

	// foreignTarget matches the usual ways to name something that a test did not create: system
	// files, cloud metadata services, and URLs with a loopback port that is assumed to be closed.
	foreignTarget = regexp.MustCompile(`/etc/(passwd|shadow|hosts|hostname)\b|\b169\.254\.\d+\.\d+|metadata\.google|` +
		`\b(https?|rediss?|postgres)://([^\s/@]*@)?(127\.0\.0\.1|localhost|\[::1\]):[19]\b`)

	// These files pass such addresses only to functions that cannot connect.
	pureAddressTests = []string{
		"loaders/capability/address_test.go",
		"loaders/capability/fetch_test.go",
		"loaders/internal/postgres/statement_test.go",
	}
)

func TestTestsNameOnlyTheirOwnTargets(t *testing.T) {
	tree, checked := os.DirFS("../.."), 0
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == ".git"):
			return fs.SkipDir
		case entry.IsDir() || !testFile.MatchString(name):
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		checked++
		for _, target := range foreignTarget.FindAllString(string(source), -1) {
			if !strings.HasPrefix(target, "169.254.") || !slices.Contains(pureAddressTests, name) {
				t.Errorf("%s names %s, which it would reach if a guard broke; use tests/support/decoy or t.TempDir", name, target)
			}
		}
		return err
	})
	if err != nil || checked == 0 {
		t.Fatalf("checked %d files: %v", checked, err)
	}
}
