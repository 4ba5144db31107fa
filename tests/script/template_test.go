package script

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/cocache/cocache/host/author"
	"github.com/cocache/cocache/tests/prereq"
)

// TestTemplates has each template of `loader new` build itself and pass the test
// that it comes with.
func TestTemplates(t *testing.T) {
	if testing.Short() {
		t.Skip("builds loaders in several languages")
	}
	for _, name := range author.Templates() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := builder{filepath.Join(t.TempDir(), "greetings")}
			if out, err := b.command(filepath.Join(binaries, "cocache-run"), "loader", "new", b.dir, "--template", name).CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			b.prepare(t, name)
			test := b.command("./test.sh")
			test.Dir = b.dir
			if out, err := test.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// builder builds in one folder.
type builder struct{ dir string }

// command finds cocache-run, and Debian's compilers before others: they are those
// that know WebAssembly.
func (b builder) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), "PATH="+binaries+":/usr/bin:"+os.Getenv("PATH"))
	return cmd
}

// prepare does what a README asks for before the build, or skips for want of a
// compiler.
func (b builder) prepare(t *testing.T, template string) {
	t.Helper()
	switch template {
	case "go-process":
		prereq.Linux(t)
		// With known checksums, the build does not contact the checksum database.
		if out, err := b.command("cp", filepath.Join(sources, "go.sum"), b.dir).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	case "c":
		prereq.Program(t, "wasm-ld", "install the package lld")
		prereq.Program(t, "clang", "install the package clang")
	case "rust":
		if b.command("sh", "-c", `test -d "$(rustc --print target-libdir --target wasm32-unknown-unknown)"`).Run() != nil {
			prereq.Missing(t, "Rust for WebAssembly", "run rustup target add wasm32-unknown-unknown")
		}
	case "assemblyscript":
		if err := os.Symlink(prereq.NodeModules(t, "../tools"), filepath.Join(b.dir, "node_modules")); err != nil {
			t.Fatal(err)
		}
	case "js", "ts":
		t.Run("type check", func(t *testing.T) {
			tsc := filepath.Join(prereq.NodeModules(t, "../tools"), ".bin", "tsc")
			if out, err := b.command(tsc, "--project", b.dir).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}
