package released

import (
	_ "embed"
	"errors"
	"flag"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

const differencesPath = "tests/support/released/testdata/differences.txt"

//go:embed testdata/differences.txt
var differences string

// difference is a line of differences.txt.
var difference = regexp.MustCompile(`^(\S+ (tests/script/testdata/[\w-]+\.txtar|docs/\w+/[\w-]+\.md)):(\d+(?:,\d+)*) (corrects|wording): (\S.*)$`)

// excuse says why an assertion of a release fails today.
type excuse struct {
	kind, text string
	isUsed     bool
}

// File is a script test or a guide of a release, which today's binary must pass.
type File struct {
	Release Release
	Name    string             // relative to the root of the source tree
	excuses map[string]*excuse // by line number
}

// CompatFlag builds today's binary so that every script has the setting COCACHE_COMPAT: "0.5".
const CompatFlag = "-ldflags=-X=github.com/cocache/cocache/loaders/js/internal/compat.defaultValue=0.5"

// NeedsCompat reports whether the file must run with a binary that was built with CompatFlag.
func (f File) NeedsCompat() bool { return !f.Release.AtLeast("0.6.0") }

// OptIn skips a test unless -run names it. The compat suite does that, so other suites do not repeat the test.
func OptIn(t *testing.T) {
	t.Helper()
	prereq.OptIn(t, strings.Contains(flag.Lookup("test.run").Value.String(), t.Name()), "-run "+t.Name())
}

// RunFiles runs a parallel subtest for each file of the last three releases that matches a pattern.
//
// essence returns what decides the result for a file of the source tree at root, or "" if it has nothing to run.
// A file is left out if a later release has the same essence, or if the working tree has, whose own tests run it.
// The files on loaders of a release that needs CompatFlag always run, because their copies run without it.
func RunFiles(t *testing.T, workingTree, pattern string, essence func(root, content string) string, run func(*testing.T, File)) {
	excuses := readExcuses(t, pattern)
	later := []string{workingTree}
	for _, release := range LastThree() {
		root := release.Source(t)
		names, err := fs.Glob(os.DirFS(root), pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("release %s has no file %s: %v", release, pattern, err)
		}
		for _, name := range names {
			own := essence(root, readIfExists(t, root, name))
			isCovered := own == ""
			testsCompat := File{Release: release}.NeedsCompat() && strings.HasPrefix(path.Base(name), "loader")
			for _, other := range later {
				isCovered = isCovered || !testsCompat && own == essence(other, readIfExists(t, other, name))
			}
			if isCovered {
				continue
			}
			key := release.version + " " + name
			file := File{release, name, excuses[key]}
			delete(excuses, key)
			t.Run(release.version+"/"+strings.TrimSuffix(path.Base(name), path.Ext(name)), func(t *testing.T) {
				t.Parallel()
				t.Cleanup(func() { file.wantExcusesUsed(t) })
				run(t, file)
			})
		}
		later = append(later, root)
	}
	for key := range excuses {
		t.Errorf("%s does not run: remove its lines from %s", key, differencesPath)
	}
}

// readExcuses returns those for the files that match a pattern, by release and file.
func readExcuses(t testing.TB, pattern string) map[string]map[string]*excuse {
	excuses := map[string]map[string]*excuse{}
	for line := range strings.SplitSeq(differences, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		fields := difference.FindStringSubmatch(line)
		if fields == nil {
			t.Fatalf("this line of %s does not have the format that the file describes:\n%s", differencesPath, line)
		}
		key, name := fields[1], fields[2]
		if matches, _ := path.Match(pattern, name); !matches { // RunFiles reports an invalid pattern
			continue
		}
		if excuses[key] == nil {
			excuses[key] = map[string]*excuse{}
		}
		listed := &excuse{kind: fields[4], text: fields[5]}
		for number := range strings.SplitSeq(fields[3], ",") {
			excuses[key][number] = listed
		}
	}
	return excuses
}

func readIfExists(t testing.TB, root, name string) string {
	content, err := os.ReadFile(filepath.Join(root, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return string(content)
}

// Excuses reports whether differences.txt lets the assertion in a line of the file fail. output is what
// today's binary has printed.
func (f File) Excuses(line int, output string) bool {
	listed := f.excuses[strconv.Itoa(line)]
	return listed != nil && (listed.kind == "corrects" || strings.Contains(output, listed.text))
}

// Differs records that the assertion in a line has failed. That fails the test, unless [File.Excuses] it.
func (f File) Differs(t testing.TB, line int, failure, output string) {
	t.Helper()
	if !f.Excuses(line, output) {
		t.Errorf("%s %s:%d: %s\nNo line of %s explains this. If it breaks a working program, restore the behavior.",
			f.Release, f.Name, line, failure, differencesPath)
		return
	}
	f.excuses[strconv.Itoa(line)].isUsed = true
}

func (f File) wantExcusesUsed(t testing.TB) {
	if t.Failed() || t.Skipped() { // it may not have reached every line
		return
	}
	for line, listed := range f.excuses {
		if !listed.isUsed {
			t.Errorf("%s %s:%s passes: remove its line from %s", f.Release, f.Name, line, differencesPath)
		}
	}
}
