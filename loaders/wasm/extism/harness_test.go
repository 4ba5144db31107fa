package extism

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"go.uber.org/goleak"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// compiled keeps the engine's work on a large module from test to test.
var compiled wazero.CompilationCache

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "extism")
	if err != nil {
		panic(err)
	}
	if compiled, err = wazero.NewCompilationCacheWithDir(dir); err != nil {
		panic(err)
	}
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		_ = os.RemoveAll(dir)
		os.Exit(code)
	}))
}

// host is a Host of one call.
type host struct {
	context.Context
	settings map[string]string
	log      *capability.Log
	fetch    *capability.FetchBudget
}

func (h host) ConfigValue(name string) string { return h.settings[name] }

func (h host) Log(level slog.Level, text string) { h.log.Line(h, level, text) }

func (h host) Fetch(r capability.FetchRequest) (capability.FetchResponse, error) {
	return h.fetch.Do(h, r)
}

// newHost allows nothing but its settings and a log.
func newHost(ctx context.Context, log *bytes.Buffer) host {
	return host{
		Context: ctx, settings: map[string]string{"greeting": "hello", "empty": ""},
		log: capability.NewLog(slog.New(slog.NewTextHandler(log, nil)), 0), fetch: (*capability.Fetcher)(nil).Begin(),
	}
}

// plugin is one instance over the bare engine.
type plugin struct {
	*Plugin
	module api.Module
}

func (p plugin) load(t testing.TB, h Host, key string) (loader.Result, error) {
	t.Helper()
	return p.call(t, h, Entry, key)
}

// call fails the test when the instance is spent.
func (p plugin) call(t testing.TB, h Host, entry, key string) (loader.Result, error) {
	t.Helper()
	out, err := p.Load(h, p.module.ExportedFunction(entry), key)
	if err != nil {
		t.Fatalf("%s(%.40q) spends the instance: %v", entry, key, err)
	}
	return out.Result, out.Err
}

func start(t testing.TB, module []byte, h Host, l Limits) plugin {
	t.Helper()
	r := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfig().WithCompilationCache(compiled))
	t.Cleanup(func() { _ = r.Close(context.Background()) })
	wasi_snapshot_preview1.MustInstantiate(t.Context(), r)
	if err := Instantiate(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	p := New(l)
	config := wazero.NewModuleConfig().WithStartFunctions("_initialize").WithSysWalltime().WithSysNanotime()
	mod, err := r.InstantiateWithConfig(p.Begin(h), module, config)
	if err != nil {
		t.Fatal(err)
	}
	return plugin{p, mod}
}

// built is the module of a fixture that is committed, if it is that of its
// source.
func built(t testing.TB, language, source string) []byte {
	t.Helper()
	dir := filepath.Join("testdata", language)
	text, err := os.ReadFile(filepath.Join(dir, source))
	if err != nil {
		t.Fatal(err)
	}
	sums, err := os.ReadFile(filepath.Join(dir, "sources.sha256"))
	if err != nil {
		t.Fatal(err)
	}
	if now := sha256.Sum256(text); !bytes.HasPrefix(sums, []byte(hex.EncodeToString(now[:]))) {
		t.Fatalf("%s has changed since the module was built: run %s/build.sh", source, dir)
	}
	module, err := os.ReadFile(filepath.Join(dir, "plugin.wasm"))
	if err != nil {
		t.Fatal(err)
	}
	return module
}

// goPlugin builds the fixture of the Go kit, which needs the kit's source from
// the network or the module cache.
var goPlugin = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "extism")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, "plugin.wasm")
	build := exec.Command("go", "build", "-buildmode=c-shared", "-ldflags=-s -w", "-o", file, ".")
	build.Dir = filepath.Join("testdata", "go")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build testdata/go: %w\n%s", err, out)
	}
	return os.ReadFile(file)
})

// eachKit runs a test over the fixture of every kit.
func eachKit(t *testing.T, test func(t *testing.T, module []byte)) {
	t.Run("assemblyscript", func(t *testing.T) { test(t, built(t, "assemblyscript", "plugin.ts")) })
	t.Run("go", func(t *testing.T) {
		if testing.Short() {
			t.Skip("builds a Go plug-in")
		}
		servicetest.DependOnSources(t)
		download := exec.Command("go", "mod", "download")
		download.Dir = filepath.Join("testdata", "go")
		if out, err := download.CombinedOutput(); err != nil {
			t.Logf("%s", out)
			prereq.Missing(t, "the Extism Go PDK", "run go mod download in loaders/wasm/extism/testdata/go")
		}
		module, err := goPlugin()
		if err != nil {
			t.Fatal(err)
		}
		test(t, module)
	})
}
