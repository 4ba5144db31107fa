package script

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/cocache/cocache/host/cli/author"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// recentScript runs as a loader's import, so editors must accept it.
const recentScript = `import text from "./page.html"
export const all = [[text].at(-1), Object.groupBy([1], String), Array.fromAsync([1]), new Set([1]).union(new Set([2]))]`

func TestTemplates(t *testing.T) {
	t.Parallel()
	for _, name := range author.Templates() {
		if name != "rust" {
			t.Run(name, func(t *testing.T) { testTemplate(t, name) })
		}
	}
}

// Its builds take minutes on one core. As a subtest, it would start only after all other tests.
func TestRustTemplate(t *testing.T) { testTemplate(t, "rust") }

// testTemplate has a template of `loader new` build itself and pass the test
// that it comes with. Its README is then followed, and a Wasm template gets a library.
func testTemplate(t *testing.T, name string) {
	if testing.Short() {
		t.Skip("builds a loader")
	}
	t.Parallel()
	b := newProject(t, name)
	b.run(t, "cocache-run loader test && cocache-run validate --offline config.yaml")
	b.run(t, `grep -q '^  users:' config.yaml && ! grep -rIE 'greetings|PROJECT_NAME' --exclude-dir=node_modules --exclude-dir=target .`)
	// A module without request options imports none of their functions.
	b.run(t, `! test -f loader.wasm || { cocache-run loader check loader.wasm >report && grep 'cocache\.fetch' report &&
		! grep -E 'cocache\.(fetch_with|trailers|details)' report; }`)
	switch name {
	case "js", "ts":
		servicetest.WriteFile(t, b.dir, "recent."+name, recentScript)
		b.run(t, "npm test --no-update-notifier && npm run typecheck --no-update-notifier")
	case "assemblyscript":
		b.run(t, "npx tsc --noEmit")
	case "c", "go", "rust":
		b.run(t, "cmp loader.wasm "+filepath.Join(newProject(t, name).dir, "loader.wasm")) // built in another directory
	}
	t.Run("README", func(t *testing.T) { b.followREADME(t, name) })
	for _, c := range libraryCases[name] {
		t.Run("library in "+c.name, func(t *testing.T) { b.testLibrary(t, c) })
	}
}

func TestGoLoaderWithNetHTTP(t *testing.T) {
	if testing.Short() {
		t.Skip("builds a loader")
	}
	t.Parallel()
	var both sync.WaitGroup // neither request is answered until the other has arrived
	both.Add(2)
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		both.Done()
		both.Wait()
		w.Header().Set("X-Got", r.Header.Get("Content-Type"))
		w.WriteHeader(http.StatusAccepted)
		_, _ = io.Copy(w, r.Body)
	}))
	t.Cleanup(origin.Close)
	builder{t.TempDir()}.run(t, `set -ex
		export CACHE_DIRECTORY=$PWD
		cocache-run loader new users --template go; cd users
		cp `+sources+`/tests/script/testdata/nethttp/main.go.txt main.go; ./build.sh
		call() { cocache-run loader call loader.wasm --codec string --timeout 20s --allow `+origin.URL+` --allow-network 127.0.0.0/8 "$1" 2>&1 | tee /dev/stderr; }
		call `+origin.URL+` | grep -x '202 Accepted text/plain body'
		compiled=$(find ../modules -type f | xargs ls -i); test -n "$compiled"
		call own:`+origin.URL+` | grep 'no sockets; add import _ "github.com/cocache/cocache/sdk/wasm/nethttp"'
		call own:https://api.invalid | grep 'no sockets'
		call https://api.invalid | grep -e '--allow ORIGIN'
		call zone | grep 'unknown time zone Europe/Berlin.*time/tzdata'
		cocache-run loader check loader.wasm 2>&1 | grep 'uses time.LoadLocation'
		test "$compiled" = "$(find ../modules -type f | xargs ls -i)"`)
}

// newProject creates and builds a loader.
func newProject(t *testing.T, template string) builder {
	t.Helper()
	b := builder{filepath.Join(t.TempDir(), "users")}
	builder{filepath.Dir(b.dir)}.run(t, "cocache-run loader new users --template "+template)
	b.prepare(t, template)
	b.run(t, "! test -f build.sh || ./build.sh")
	return b
}

func (b builder) run(t *testing.T, script string) {
	t.Helper()
	cmd := b.command("sh", "-c", script)
	cmd.Dir = b.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// builder builds in one folder.
type builder struct{ dir string }

// command finds cocache-run, and keeps cargo from using the network.
func (b builder) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), "PATH="+binaries+":"+os.Getenv("PATH"), "CARGO_NET_OFFLINE=true")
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
		if _, err := os.Stat("/usr/lib/wasm32-wasi/libc.a"); err != nil {
			prereq.Missing(t, "wasi-libc", "install the packages wasi-libc and libclang-rt-dev-wasm32")
		}
	case "rust":
		prereq.Rust(t)
	case "assemblyscript", "js", "ts":
		if err := os.Symlink(prereq.NodeModules(t, "../tools"), filepath.Join(b.dir, "node_modules")); err != nil {
			t.Fatal(err)
		}
	}
}
