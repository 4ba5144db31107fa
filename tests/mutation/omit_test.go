package mutation

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

var testDeclaration = regexp.MustCompile(`(?m)^func ((?:Test|Benchmark|Fuzz)\w*)\(\w+ \*testing\.[TBF]\)`)

// omitOtherTests adds copies of the test files to the overlay, in which the tests that the fence does
// not name are called "_". The compiler generates no code for those.
func (t tree) omitOtherTests(f *fence, dir string, replace map[string]string) error {
	rename := func(declaration string) string {
		name := testDeclaration.FindStringSubmatch(declaration)[1]
		if slices.ContainsFunc(f.catchers, func(c catcher) bool { return c.name() == name }) {
			return declaration
		}
		return "func _" + declaration[len("func "+name):]
	}
	for _, c := range f.catchers {
		pkg, err := filepath.Abs(filepath.Join(t.root, c.pkg))
		if err != nil {
			return err
		}
		if err := os.MkdirAll(filepath.Join(dir, c.pkg), 0o755); err != nil {
			return err
		}
		files, _ := filepath.Glob(filepath.Join(pkg, "*_test.go")) // the pattern is valid
		for _, file := range files {
			if replace[file] != "" {
				continue
			}
			source, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			replace[file] = filepath.Join(dir, c.pkg, filepath.Base(file))
			if err := os.WriteFile(replace[file], []byte(testDeclaration.ReplaceAllStringFunc(string(source), rename)), 0o644); err != nil {
				return err
			}
		}
	}
	return nil
}
