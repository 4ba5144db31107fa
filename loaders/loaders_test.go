package loaders_test

import (
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/cocache/cocache/loaders"
	"github.com/cocache/cocache/loaders/js/worker"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestMain lets the test's own binary be a worker.
func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], []string{"worker"}) {
		if err := worker.Serve(); err != nil {
			panic(err)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

// word is a secret, and what the module and the program of the tests say when they fail.
const word = "no such luck"

// What a loader says when it fails holds none of its secrets, whatever runs it.
func TestErrorsTellNoSecret(t *testing.T) {
	prereq.Linux(t)
	module, err := os.ReadFile("wasm/testdata/guest-c/guest.wasm")
	if err != nil {
		t.Fatal(err)
	}
	servicetest.DependOnSources(t)
	program := filepath.Join(t.TempDir(), "program")
	if out, err := exec.Command("go", "build", "-o", program, "./process/testdata/plugin-go").CombinedOutput(); err != nil {
		t.Fatalf("build the program: %v\n%s", err, out)
	}
	script := []byte(`const fail = ctx => { throw new Error("no entry with " + ctx.secrets.word) }
export default { load: (key, ctx) => fail(ctx), loadAll: (keys, ctx) => fail(ctx) }`)
	for name, s := range map[string]loaders.Spec{
		"trusted script": {Engine: loaders.JS, Name: "a.js", Source: script, Isolation: "trusted"},
		"script":         {Engine: loaders.JS, Name: "a.js", Source: script, Worker: []string{os.Args[0], "worker"}},
		"module":         {Engine: loaders.Wasm, Name: "a.wasm", Source: module},
		"program":        {Engine: loaders.Process, Name: "a", Path: program},
	} {
		t.Run(name, func(t *testing.T) {
			s.Namespace, s.Log, s.Exposed = "a", slog.New(slog.DiscardHandler), map[string]string{"word": word}
			l, err := loaders.Open(t.Context(), s)
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			const key = "error"
			_, err = l.Load(t.Context(), loader.Request{Key: key})
			wantRedacted(t, err)
			out, err := l.(loader.BatchLoader).LoadAll(t.Context(), []loader.Request{{Key: key}})
			if err == nil {
				err = out[0].Err
			}
			wantRedacted(t, err)
		})
	}
}

func TestARefusedProgramTellsNoSecret(t *testing.T) {
	prereq.Linux(t)
	_, err := loaders.Open(t.Context(), loaders.Spec{Engine: loaders.Process, Path: "/bin/sh", Args: []string{"-c", "echo " + word},
		Log: slog.New(slog.DiscardHandler), Exposed: map[string]string{"word": word}})
	wantRedacted(t, err)
}

func wantRedacted(t *testing.T, err error) {
	t.Helper()
	var failure *loader.Error
	if !errors.As(err, &failure) || !strings.Contains(err.Error(), "(secret)") || strings.Contains(err.Error(), word) {
		t.Errorf("it said: %v", err)
	}
}
