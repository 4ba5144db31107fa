package libraries

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const debianCrates = "/usr/share/cargo/registry"

const nativeManifest = `[package]
name = "native"
version = "0.1.0"
edition = "2021"

[[bin]]
name = "native"
path = "native.rs"

[profile.dev]
debug = false
incremental = false
overflow-checks = false # as in the loader, which is a release build

[workspace]

[dependencies]
`

var (
	pinnedCrate = regexp.MustCompile(`^([\w-]+) = .*"=([^"]+)"`)

	// templateDependencies matches that table of Cargo.toml, up to the next empty line.
	templateDependencies = regexp.MustCompile(`\[dependencies\]\n(.+\n)*`)
)

// buildRust builds a case in the Rust template, and as a native program with the same crates.
func (s suite) buildRust(t *testing.T, c libraryCase) program {
	rust, arguments := rustToolchain(t, c)
	dependencies := pinnedCrates(t, c)
	// Without a network or earlier downloads, the template's build.sh takes Debian's crates.
	env := []string{"PATH=" + rust + ":" + os.Getenv("PATH"), "CARGO_NET_OFFLINE=true", "CARGO_HOME=" + t.TempDir()}

	loader := s.newProject(t, "rust")
	manifest := servicetest.ReadFile(t, filepath.Join(loader, "Cargo.toml"))
	manifest = templateDependencies.ReplaceAllLiteralString(manifest, "[dependencies]\n"+dependencies)
	servicetest.WriteFile(t, loader, "Cargo.toml", manifest)
	servicetest.WriteFile(t, loader, "case.rs", c.source)
	copyFile(t, "testdata/frames/loader.rs", loader, "loader.rs")
	servicetest.Shell{Dir: loader, Env: env}.Run(t, "./build.sh", arguments...)

	native := t.TempDir()
	servicetest.WriteFile(t, native, "Cargo.toml", nativeManifest+dependencies)
	servicetest.WriteFile(t, native, "case.rs", c.source)
	copyFile(t, "testdata/frames/native.rs", native, "native.rs")
	servicetest.Shell{Dir: native, Env: env}.Run(t, filepath.Join(rust, "cargo"), "build", "--target-dir", "target",
		"--config", `source.crates-io.replace-with="debian"`, "--config", `source.debian.directory="`+debianCrates+`"`)

	return program{
		loader:    filepath.Join(loader, "loader.wasm"),
		reference: s.native(filepath.Join(native, "target/debug/native")),
	}
}

// rustToolchain returns the directory of a case's cargo, and the arguments for build.sh.
// Only Debian's Rust has the template's target, because conda-forge has no standard library for WASI.
func rustToolchain(t *testing.T, c libraryCase) (dir string, arguments []string) {
	if !c.currentRust {
		return filepath.Dir(prereq.Program(t, "/usr/bin/cargo", "install the package cargo")), nil
	}
	dir = os.Getenv("COCACHE_TEST_CURRENT_RUST")
	if dir == "" {
		prereq.Missing(t, "a current Rust", "set COCACHE_TEST_CURRENT_RUST")
	}
	return dir, []string{"--target", "wasm32-unknown-unknown"}
}

// pinnedCrates returns the dependencies of a case, after checking that each is pinned and installed.
func pinnedCrates(t *testing.T, c libraryCase) string {
	for _, line := range c.crates {
		match := pinnedCrate.FindStringSubmatch(line)
		if match == nil {
			t.Fatalf(`case:crate %s: want an exact version, as in sha2 = "=0.10.5"`, line)
		}
		crate := match[1] + "-" + match[2]
		if _, err := os.Stat(filepath.Join(debianCrates, crate)); err != nil {
			prereq.Missing(t, "the crate "+crate,
				"install the Debian 12 packages in tests/ecosystem/libraries/debian-packages.txt")
		}
	}
	return strings.Join(c.crates, "\n") + "\n"
}
