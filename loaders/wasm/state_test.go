package wasm

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/prereq"
)

const (
	clang        = "clang -O2 -mbulk-memory -Wall -Wextra -pedantic -Werror -I../../../../sdk/c "
	freestanding = clang + "--target=wasm32 -nostdlib -ffreestanding -Wl,--no-entry "
)

// compileState runs a compiler in testdata/state.
func compileState(t *testing.T, command string) []byte {
	t.Helper()
	prereq.Program(t, "wasm-ld", "install the package lld")
	prereq.Program(t, "clang", "install the package clang")
	if _, err := os.Stat("/usr/lib/wasm32-wasi/libc.a"); err != nil && strings.Contains(command, "--sysroot") {
		prereq.Missing(t, "wasi-libc", "install the packages wasi-libc and libclang-rt-dev-wasm32")
	}
	file := filepath.Join(t.TempDir(), "loader.wasm")
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command+" -o "+file)
	cmd.Dir = "testdata/state"
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	module, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return module
}

func TestConstructorsRunOnce(t *testing.T) {
	t.Parallel()
	const withoutInitializer = "-D__wasi__ " // as with the header of earlier releases
	const libc = clang + "--target=wasm32-wasi --sysroot=/usr "
	rust := filepath.Join(os.Getenv("COCACHE_TEST_CURRENT_RUST"), "rustc") + " --edition 2021 --target wasm32-unknown-unknown --crate-type cdylib "
	for name, command := range map[string]string{
		"C":                                freestanding + "constructor.c",
		"C++":                              freestanding + "-x c++ constructor.c",
		"exported constructors":            freestanding + "-Wl,--export=__wasm_call_ctors constructor.c",
		"only exported constructors":       freestanding + withoutInitializer + "-Wl,--export=__wasm_call_ctors constructor.c",
		"the linker's wrappers":            freestanding + withoutInitializer + "constructor.c",
		"wasi-libc":                        libc + "-mexec-model=reactor constructor.c",
		"wasi-libc without its start file": libc + "-nostartfiles -Wl,--no-entry constructor.c",
		"Rust":                             rust + "-C strip=symbols constructor.rs",
	} {
		t.Run(name, func(t *testing.T) {
			if name == "Rust" && os.Getenv("COCACHE_TEST_CURRENT_RUST") == "" {
				prereq.Missing(t, "a current Rust", "set COCACHE_TEST_CURRENT_RUST")
			}
			module := compileState(t, command)
			for _, isolation := range []Isolation{Pooled, Reset} {
				l := mustOpen(t, Spec{Module: module, Isolation: isolation, MaxMemory: 8 << 20, Capabilities: quiet()})
				for range 10 {
					if r, err := l.Load(t.Context(), loader.Request{}); string(r.Value) != "1" {
						t.Fatalf("%s: got %q, %v", isolation, r.Value, err)
					}
				}
				if f := l.Figures(); f.Restarts > 0 {
					t.Errorf("%s: the instance was lost %d times", isolation, f.Restarts)
				}
			}
		})
	}
}

func TestInstanceThatFillsItsMemoryFailsNoRead(t *testing.T) {
	t.Parallel()
	module := compileState(t, freestanding+"leak.c")
	for _, key := range []string{"trap", "report"} {
		l := mustOpen(t, Spec{Module: module, MaxMemory: 4 << 20, Capabilities: quiet()})
		for range 7 { // the third call of an instance needs more than the limit
			if _, err := l.Load(t.Context(), loader.Request{Key: key}); err != nil {
				t.Fatalf("%s: %v", key, err)
			}
		}
		_, err := l.Load(t.Context(), loader.Request{Key: "huge"})
		if f := l.Figures(); err == nil || !strings.Contains(err.Error(), loader.LimitMemory) || f.Reruns[loader.LimitMemory] != 4 {
			t.Errorf("%s: a key that needs too much by itself got %v; reruns: %v", key, err, f.Reruns)
		}
	}
}
