package servicetest

import (
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Build compiles cocache-run from the working tree and returns its path. The binary has the race
// detector if the test has. The flags are those of go build.
func Build(t testing.TB, flags ...string) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "cocache-run")
	build, _ := builds.LoadOrStore(strings.Join(flags, " "), sync.OnceValues(func() (*os.File, error) {
		first := filepath.Join(t.TempDir(), "cocache-run")
		if err := BuildTo(first, flags...); err != nil {
			return nil, err
		}
		return os.Open(first)
	}))
	built, err := build.(func() (*os.File, error))()
	if err != nil {
		t.Fatal(err)
	}
	// If this process wrote the copy, the child of a parallel test could inherit the open file and keep it from running.
	install := exec.Command("sh", "-c", `cat >"$0" && chmod +x "$0"`, binary)
	install.Stdin = io.NewSectionReader(built, 0, math.MaxInt64)
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("copy cocache-run: %v\n%s", err, out)
	}
	DependOnSources(t)
	return binary
}

// builds has a function for each list of flags, which returns the binary. The go command takes seconds even if it
// has nothing to compile. The file stays open, because it is removed when the first test that needed it ends.
var builds sync.Map

// BuildTo is [Build] for a TestMain.
//
// Unlike go build, go run keeps the executable in the build cache, so it is linked only once for all
// test packages.
func BuildTo(binary string, flags ...string) error {
	info, _ := debug.ReadBuildInfo() // a test binary always has it
	race := slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
	arguments := append([]string{"run", fmt.Sprint("-race=", race), "-exec=cp"}, flags...)
	build := exec.Command("go", append(arguments, "github.com/cocache/cocache/cmd/cocache-run", binary)...)
	if race {
		build.Env = append(build.Environ(), "CGO_ENABLED=1")
	}
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build cocache-run: %w\n%s", err, out)
	}
	return nil
}

// DependOnSources makes go test discard the package's cached result when the product, the tests' helpers or the
// package's own files change. Call it if a child process reads any of those: go test tracks only what the test reads.
// It does not cover the manual or other tests' files, and has no effect in another module.
func DependOnSources(t testing.TB) {
	t.Helper()
	if err := listSources(); err != nil {
		t.Fatalf("list the sources: %v", err)
	}
}

// listSources lists directories, for which go test records the size and time of each file.
var listSources = sync.OnceValue(func() error {
	list := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/cocache/cocache")
	list.Stderr = os.Stderr
	output, err := list.Output()
	if err != nil {
		return err
	}
	root := strings.TrimSpace(string(output))
	paths := []string{"."}
	for path := range strings.FieldsSeq("go.mod cmd examples host internal loaders lua runtime sdk tests/support") {
		paths = append(paths, filepath.Join(root, path))
	}
	for _, path := range paths {
		err := filepath.WalkDir(path, func(_ string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() && entry.Name() == "node_modules" { // the lock file beside it stands for its contents
				return filepath.SkipDir
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
})
