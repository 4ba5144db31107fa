package wasm

import (
	"bytes"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func buildCommand(t *testing.T) []byte {
	t.Helper()
	servicetest.DependOnSources(t)
	out := filepath.Join(t.TempDir(), "command.wasm")
	cmd := exec.Command("go", "build", "-o", out, "./testdata/command-go")
	cmd.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOFLAGS=")
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build the Go command: %v\n%s", err, output)
	}
	module, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	return module
}

func wantValue(t *testing.T, l loader.Loader, key, want string) {
	t.Helper()
	r, err := l.Load(t.Context(), loader.Request{Key: key})
	if err != nil || r.Status != loader.Value || string(r.Value) != want {
		t.Errorf("load %.40q = %v %.40q, %v; want %.40q", key, r.Status, r.Value, err, want)
	}
}

func TestGoCommand(t *testing.T) {
	if testing.Short() {
		t.Skip("builds a Go guest")
	}
	var log bytes.Buffer
	l := mustOpen(t, Spec{Module: buildCommand(t), Timeout: time.Minute, MaxOutput: 1 << 20,
		Capabilities: capability.Set{Log: slog.New(slog.NewTextHandler(&log, nil))}})

	t.Run("libraries", func(t *testing.T) {
		wantValue(t, l, "status/200", "OK")
		wantValue(t, l, "zone/Asia/Tokyo", "9")
		wantValue(t, l, "template/you", "hi you")
		wantValue(t, l, "uuid/python.org", "886313e1-3b8a-5372-9b90-0c9aee199e5d")
		wantValue(t, l, "hmac/", "b613679a")
	})
	t.Run("streams are binary safe", func(t *testing.T) {
		for _, value := range []string{"", "\x00\xff\r\n", strings.Repeat("k", 100_000)} {
			wantValue(t, l, "echo/"+value, value)
		}
	})
	t.Run("exit codes", func(t *testing.T) {
		wantValue(t, l, "exit/0", "output")
		if got := log.String(); !strings.Contains(got, "level=WARN msg=diagnostic") || strings.Contains(got, "output") {
			t.Errorf("log = %q, want standard error only", got)
		}
		if r, err := l.Load(t.Context(), loader.Request{Key: "exit/66"}); err != nil || r.Status != loader.Absent {
			t.Errorf("exit code 66 = %+v, %v; want absent", r, err)
		}
		fails(t, l, "exit/75", loader.Retry, "diagnostic")
		fails(t, l, "exit/1", loader.Failed, "exited with code 1: diagnostic")
		fails(t, l, "panic", loader.Failed, "exited with code 2: panic: unknown verb")
	})
	t.Run("limits", func(t *testing.T) {
		wantValue(t, l, "size/1048576", strings.Repeat("x", 1<<20))
		fails(t, l, "size/1048577", loader.Limited, loader.LimitOutput)
		fails(t, l, "size/100000000", loader.Limited, loader.LimitMemory)
	})
	t.Run("isolation", func(t *testing.T) {
		wantValue(t, l, "runs", "1")
		wantValue(t, l, "runs", "1")
		wantValue(t, l, "environment", "[loader] []")
		fails(t, l, "read/command_test.go", loader.Failed, "Bad file number")
		fails(t, l, "write/"+filepath.Join(t.TempDir(), "file"), loader.Failed, "Bad file number")
	})
}

func TestExtismEntries(t *testing.T) {
	// The imports are called by index: output_set(input_offset(), input_length()).
	echo := []byte{opCall, 0, opCall, 1, opCall, 2}
	echoAndExit := slices.Concat(echo, i32Const(0), []byte{opCall, 3})
	module := assembly{
		memory: pages(1),
		imports: []imported{
			{"extism:host/env", "input_offset", nil, []byte{i64}},
			{"extism:host/env", "input_length", nil, []byte{i64}},
			{"extism:host/env", "output_set", []byte{i64, i64}, nil},
			{wasi, "proc_exit", []byte{i32}, nil},
		},
		funcs: []function{{export: "echo", body: echo}, {export: "quit", body: echoAndExit}, {export: "_start", body: echoAndExit}},
	}.bytes()

	for entry, pooled := range map[string]int{"echo": 1, "_start": 0} {
		l := mustOpen(t, Spec{Module: module, Entry: entry, Capabilities: quiet()})
		wantValue(t, l, "a", "a")
		wantValue(t, l, "b", "b")
		if got := l.Figures().Instances; got != pooled {
			t.Errorf("entry %s keeps %d instances, want %d", entry, got, pooled)
		}
	}
	fails(t, mustOpen(t, Spec{Module: module, Entry: "quit", Capabilities: quiet()}), "a", loader.Failed, "exited with code 0")

	const want = "set loader.wasm.entry (--entry) to one of: echo, quit, _start"
	if _, err := Open(t.Context(), Spec{Module: module, Capabilities: quiet()}); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("without an entry: %v, want %q", err, want)
	}
}
