package wasm

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func wantRefusal(t *testing.T, module []byte, remedy string) {
	t.Helper()
	_, err := Open(t.Context(), Spec{Module: module, Capabilities: quiet()})
	if err == nil || !strings.Contains(err.Error(), remedy) {
		t.Errorf("got %v, want %q", err, remedy)
	}
}

// TestExtismEntries has a plug-in of another toolchain, which exports _start and works.
func TestGoPluginBuiltAsCommandIsRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles a guest written in Go")
	}
	t.Parallel()
	servicetest.DependOnSources(t)
	file := filepath.Join(t.TempDir(), "plugin.wasm")
	cmd := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", file, ".")
	cmd.Dir = "extism/testdata/go"
	cmd.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build the plug-in: %v\n%s", err, output)
	}
	module, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	wantRefusal(t, module, "-buildmode=c-shared")
}

func TestWasmBindgenIsRefusedWithRemedy(t *testing.T) {
	for _, f := range []imported{
		{module: "__wbindgen_placeholder__", name: "__wbindgen_describe"},
		{module: "./loader_bg.js", name: "__wbg_getTime_cb82adb2556ed13e"},
	} {
		module := good()
		module.imports = []imported{{module: "env", name: "unknown"}, f}
		wantRefusal(t, module.bytes(), "wasm32-wasip1")
	}
}

func TestWASIHTTPImportIsRefusedWithRemedy(t *testing.T) {
	module := good()
	module.imports = []imported{{module: "wasi:io/poll@0.2.0", name: "poll"}, {module: "wasi:http/types@0.2.0", name: "[constructor]fields"}}
	wantRefusal(t, module.bytes(), "cache that host as an origin")
}

func TestImportOfNewerReleaseIsRefusedWithRemedy(t *testing.T) {
	module := good()
	module.imports = []imported{{module: "cocache", name: "teleport"}}
	wantRefusal(t, module.bytes(), "cocache.teleport, which needs a newer release of cocache")
}

func TestSocketImportIsRefusedWithRemedy(t *testing.T) {
	for _, f := range []imported{{module: "env", name: "socket"}, {module: wasi, name: "sock_open"}} {
		module := good()
		module.imports = []imported{f}
		wantRefusal(t, module.bytes(), "fetch takes the place of sockets")
	}
}

func TestStrippedRustPanicSaysHowToGetAStack(t *testing.T) {
	l := mustOpen(t, Spec{Module: built(t, "rust"), Capabilities: quiet()})
	_, err := l.Load(t.Context(), loader.Request{Key: "crash"})
	if e, ok := errors.AsType[*loader.Error](err); !ok || !strings.Contains(e.Stack, `strip = "debuginfo"`) {
		t.Errorf("got %#v", err)
	}
}

func TestDemangleRust(t *testing.T) {
	const hash = "h0123456789abcdef"
	for name, want := range map[string]string{
		"_ZN6loader4load17" + hash + "E":                               "loader::load",
		"_ZN6loader4load28_$u7b$$u7b$closure$u7d$$u7d$17" + hash + "E": "loader::load::{{closure}}",
		"_$LT$loader..User$u20$as$u20$a..B$GT$::f::" + hash:            "<loader::User as a::B>::f",
		"_ZN99short17" + hash + "E":                                    "_ZN99short17" + hash + "E",
		"_ZNshort17" + hash + "E":                                      "_ZNshort17" + hash + "E",
		"main.(*T).load..func1":                                        "main.(*T).load..func1",
	} {
		if got := demangleRust(name); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
