// Package released provides the source and the binary of the last release, for
// compatibility tests. The file COMMITS has its version and commit.
//
// Source and binary come from the git history and are cached in cocache-tests
// under the user's cache directory. Callers must not modify them. Without git or
// the history, the test is skipped.
package released

import (
	"archive/zip"
	"bytes"
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

//go:embed COMMITS
var commits string

// Release is a released commit.
type Release struct{ version, commit string }

// Last returns the last release.
func Last() Release {
	version, commit, _ := strings.Cut(strings.TrimSpace(commits), " ")
	return Release{version, commit}
}

// String returns the version.
func (r Release) String() string { return r.version }

// Source returns the root directory of the released source tree.
func (r Release) Source(t testing.TB) string {
	t.Helper()
	return r.cached(t, "source", func(path string) {
		git := prereq.Program(t, "git", "install the package git")
		if exec.Command(git, "cat-file", "-e", r.commit).Run() != nil {
			prereq.Missing(t, "git history", "use a full clone, or run git fetch --unshallow")
		}
		root := strings.TrimSpace(string(output(t, git, "rev-parse", "--show-toplevel")))
		archive := output(t, git, "-C", root, "archive", "--format=zip", "-0", r.commit)
		files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
		if err == nil {
			err = os.CopyFS(path, files)
		}
		if err != nil {
			t.Fatalf("unpack release %s: %v", r, err)
		}
	})
}

// Binary returns the path of the released cocache-run, built with the current Go toolchain.
func (r Release) Binary(t testing.TB) string {
	t.Helper()
	const dir = "cmd/cocache-run"
	return r.cached(t, builtName(dir, runtime.GOOS, runtime.GOARCH), func(path string) {
		r.build(t, path, dir, runtime.GOOS, runtime.GOARCH)
	})
}

// Program returns the path of another program of the release, such as a process plug-in among its test data.
// dir is relative to the root of the source tree.
func (r Release) Program(t testing.TB, dir string) string {
	t.Helper()
	return r.cached(t, builtName(dir, runtime.GOOS, runtime.GOARCH), func(path string) {
		r.Binary(t) // which compiles most of its imports
		r.build(t, path, dir, runtime.GOOS, runtime.GOARCH)
	})
}

// Module is [Release.Program] for a Wasm loader that is written in Go.
func (r Release) Module(t testing.TB, dir string) string {
	t.Helper()
	return r.cached(t, builtName(dir, "wasip1", "wasm"), func(path string) {
		r.build(t, path, dir, "wasip1", "wasm", "-buildmode=c-shared")
	})
}

func builtName(dir, goos, goarch string) string {
	return strings.Join([]string{filepath.Base(dir), runtime.Version(), goos, goarch}, "-")
}

func (r Release) build(t testing.TB, path, dir, goos, goarch string, flags ...string) {
	t.Helper()
	args := []string{"build", "-C", r.Source(t), "-buildvcs=false", "-pgo=off", "-race=false", "-o", path}
	cmd := exec.Command("go", slices.Concat(args, flags, []string{"./" + dir})...)
	cmd.Env = append(cmd.Environ(), "GOOS="+goos, "GOARCH="+goarch)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// locks has a mutex for each cache entry, so that parallel tests create it only once.
var locks sync.Map

// cached returns the path of a cache entry. A missing entry is created at a
// temporary path and then renamed, so concurrent test binaries never see part of one.
// If the cache is not writable, the entry lasts only as long as the test.
func (r Release) cached(t testing.TB, name string, create func(path string)) string {
	t.Helper()
	uncached := func() string {
		path := filepath.Join(t.TempDir(), name)
		create(path)
		return path
	}
	base, err := os.UserCacheDir()
	if err != nil {
		return uncached()
	}
	dir := filepath.Join(base, "cocache-tests", r.commit)
	path := filepath.Join(dir, name)
	lock, _ := locks.LoadOrStore(path, new(sync.Mutex))
	lock.(*sync.Mutex).Lock()
	defer lock.(*sync.Mutex).Unlock()
	if exists(path) {
		return path
	}
	_ = os.MkdirAll(dir, 0o755) // if it fails, so does MkdirTemp
	staging, err := os.MkdirTemp(dir, "staging")
	if err != nil {
		return uncached()
	}
	defer func() { _ = os.RemoveAll(staging) }()
	create(filepath.Join(staging, name))
	if err := os.Rename(filepath.Join(staging, name), path); err != nil && !exists(path) {
		t.Fatal(err)
	}
	return path
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func output(t testing.TB, name string, args ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return out
}
