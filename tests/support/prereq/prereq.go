// Package prereq skips tests whose external prerequisites are not installed, and
// opt-in full runs. Other code may skip a test only under -short or the race detector,
// which TestSkipsUsePrereq checks.
//
// Two environment variables control what happens when a prerequisite is missing:
//
//	COCACHE_TEST_STRICT   if not empty, the test fails instead; .ci/run sets it
//	COCACHE_TEST_SKIPLOG  a file that gets one line per skipped test; tests/run prints a summary of it
package prereq

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
)

// Program returns the path of a program on the PATH, or calls [Missing].
func Program(t testing.TB, name, howToGet string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(t, name, howToGet)
	}
	return path
}

// Linux calls [Missing] on other operating systems.
func Linux(t testing.TB) {
	t.Helper()
	if runtime.GOOS != "linux" {
		Missing(t, "Linux", "run the tests in a Linux container")
	}
}

// Node returns the path of Node.js. It calls [Missing] if Node.js is absent, or is too old to be
// the reference for the built-in functions of scripts.
func Node(t testing.TB) string {
	t.Helper()
	const oldestMajor = 26
	howToGet := fmt.Sprintf("install Node.js %d or later", oldestMajor)
	path := Program(t, "node", howToGet)
	version, err := exec.Command(path, "--version").Output()
	if err != nil {
		t.Fatalf("run %s --version: %v", path, err)
	}
	var major int
	if _, err := fmt.Sscanf(string(version), "v%d.", &major); err != nil {
		t.Fatalf("parse the version %q of %s: %v", version, path, err)
	}
	if major < oldestMajor {
		Missing(t, fmt.Sprintf("a newer Node.js than %d", major), howToGet)
	}
	return path
}

// Rust calls [Missing] unless cargo can build the Rust template without a network.
func Rust(t testing.TB) {
	t.Helper()
	Program(t, "cargo", "install the package cargo")
	const hasTargets = `has() { test -d "$(rustc --print target-libdir --target $1)"; }
		has wasm32-unknown-unknown && { has wasm32-wasip1 || has wasm32-wasi; }`
	if exec.Command("sh", "-c", hasTargets).Run() != nil {
		Missing(t, "Rust for WebAssembly", "run rustup target add wasm32-wasip1 wasm32-unknown-unknown")
	}
	if found, _ := filepath.Glob("/usr/share/cargo/registry/serde_json-*"); len(found) == 0 {
		Missing(t, "Debian's crates", "install the package librust-serde-json-dev")
	}
}

// NodeModules returns the absolute path of dir/node_modules. It calls [Missing]
// if that directory or Node.js is absent. CI runs "npm ci" in every directory
// that has a committed package-lock.json.
func NodeModules(t testing.TB, dir string) string {
	t.Helper()
	Node(t)
	dir, err := filepath.Abs(dir)
	if err != nil {
		t.Fatal(err)
	}
	modules := filepath.Join(dir, "node_modules")
	if _, err := os.Stat(modules); err != nil {
		Missing(t, "npm packages", "run npm ci --prefix "+dir)
	}
	if _, err := os.Stat(filepath.Join(dir, "package-lock.json")); err != nil { // tells the test cache about the versions
		t.Fatal(err)
	}
	return modules
}

// Missing ends the test because a prerequisite is absent. howToGet is a
// one-line instruction, such as "install the package redis-server".
func Missing(t testing.TB, what, howToGet string) {
	t.Helper()
	if os.Getenv("COCACHE_TEST_STRICT") != "" {
		t.Fatalf("requires %s (COCACHE_TEST_STRICT is set): %s", what, howToGet)
	}
	if log := os.Getenv("COCACHE_TEST_SKIPLOG"); log != "" {
		if err := appendLine(log, what+": "+howToGet); err != nil {
			t.Fatalf("record skipped test: %v", err)
		}
	}
	t.Skipf("requires %s: %s", what, howToGet)
}

// OptIn skips the test unless it was requested. It is for full runs that are too slow or
// too sensitive to load for CI, so the skip is never a failure. flags says how to request it.
func OptIn(t testing.TB, requested bool, flags string) {
	t.Helper()
	if !requested {
		t.Skipf("opt-in: run with %s", flags)
	}
}

// appendLine uses a single write, so that concurrent test binaries can share the file.
func appendLine(path, line string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, line)
	return errors.Join(err, file.Close())
}
