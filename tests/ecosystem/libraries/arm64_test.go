package libraries

// The engine has a code generator for each processor, so results on amd64 say nothing about arm64.

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var forARM64 = servicetest.Shell{Env: []string{"GOOS=linux", "GOARCH=arm64", "CGO_ENABLED=0"}}

func emulator(t *testing.T) string {
	t.Helper()
	return prereq.Program(t, "qemu-aarch64-static", "install the package qemu-user-static")
}

func TestArithmeticOnARM64(t *testing.T) {
	t.Parallel()
	const tests = "TestArithmeticWithoutFreeRegisters|TestRemainderAtItsLimits|TestConstantAddressAbove2GiB"
	out := forARM64.Run(t, "go", "test", "-count=1", "-vet=off", "-v", "-exec", emulator(t), "-run", tests, "../../../loaders/wasm/gate")
	for name := range strings.SplitSeq(tests, "|") {
		if !strings.Contains(out, "--- PASS: "+name) {
			t.Errorf("%s has not run:\n%s", name, out)
		}
	}
}

// arm64Engine is testdata/engine, which is built for the first case that needs it.
type arm64Engine struct {
	dir   string
	built sync.Once
}

// load loads all keys of a case on arm64, and returns a function for their outcomes.
func (e *arm64Engine) load(t *testing.T, c libraryCase, p program, origin string) func(*testing.T, string) outcome {
	t.Helper()
	qemu, engine := emulator(t), filepath.Join(e.dir, "engine")
	e.built.Do(func() { forARM64.Run(t, "go", "build", "-o", engine, "./testdata/engine") })
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), qemu, append([]string{engine, p.loader, origin}, c.keys...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	var values [][]byte
	if err != nil || json.Unmarshal(out, &values) != nil || len(values) != len(c.keys) {
		t.Fatalf("run the engine: %v, %d values\n%s", err, len(values), &stderr)
	}
	outcomes := map[string]outcome{}
	for i, key := range c.keys {
		outcomes[key] = outcome{value: string(values[i])}
	}
	return func(_ *testing.T, key string) outcome { return outcomes[key] }
}
