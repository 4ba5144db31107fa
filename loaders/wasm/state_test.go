package wasm

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/capture"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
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
	servicetest.DependOnSources(t)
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

// openTable opens table.c. load returns how many calls the instance has served.
func openTable(t *testing.T, isolation Isolation) (l Loader, load func(key string) int, log *capture.Buffer) {
	t.Helper()
	log = new(capture.Buffer)
	l = mustOpen(t, Spec{Module: compileState(t, freestanding+"table.c"), MaxMemory: 4 << 20, Isolation: isolation,
		Capabilities: capability.Set{Log: slog.New(slog.NewTextHandler(log, nil))}})
	return l, func(key string) int {
		r, err := l.Load(t.Context(), loader.Request{Key: key})
		if err != nil {
			return 0
		}
		return int(r.Value[0])
	}, log
}

func TestInstanceStaysOnceItsMemoryHasStoppedGrowing(t *testing.T) {
	t.Parallel()
	for _, keys := range []string{"table table table", "leak leak leak table other table"} {
		_, load, log := openTable(t, Pooled)
		for i, key := range strings.Fields(keys) {
			if calls := load(key); calls != i+1 {
				t.Errorf("%s: call %d was call %d of its instance; log: %s", keys, i+1, calls, log)
			}
		}
	}
}

func TestLogSaysWhyAnInstanceIsReplaced(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		isolation  Isolation
		key, cause string
	}{
		{Pooled, "leak", "its memory kept growing"},
		{Pooled, "trap", "a call trapped"},
		{Reset, "table", "reset cannot undo a growth of its memory"},
		{Fresh, "trap", ""},
	} {
		l, load, log := openTable(t, c.isolation)
		for range 100 {
			load(c.key)
		}
		if got := log.String(); !strings.Contains(got, c.cause) || strings.Count(got, "\n") > 3 || c.cause == "" && got != "" {
			t.Errorf("%s with %s: the log has %q, want %q", c.key, c.isolation, got, c.cause)
		}
		if reruns := l.Figures().Reruns; len(reruns) > 0 {
			t.Errorf("%s with %s: reruns: %v", c.key, c.isolation, reruns)
		}
	}
}

func TestEnvironmentHasOnlyTheSettings(t *testing.T) {
	t.Parallel()
	granted := quiet()
	granted.Settings = map[string]string{"TZ": "UTC", "base-url": "https://a.test/?x=1", "empty": "", "a=b": "c", "nul": "\x00", "": "x"}
	granted.Secrets = map[string]string{"token": "exposed"}
	l := mustOpen(t, Spec{Module: compileState(t, clang+"--target=wasm32-wasi --sysroot=/usr environment.c"), Capabilities: granted})
	r, err := l.Load(t.Context(), loader.Request{})
	if want := "TZ=UTC\nbase-url=https://a.test/?x=1\nempty=\n"; string(r.Value) != want {
		t.Errorf("got %q, %v; want %q", r.Value, err, want)
	}
}
