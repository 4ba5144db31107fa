package process

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/internal/loadertest"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// programs is the folder of the built fixtures.
var programs string

func TestMain(m *testing.M) {
	code, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func run(m *testing.M) (code int, err error) {
	if programs, err = os.MkdirTemp("", "loader-programs-"); err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(programs) }()
	build := exec.Command("go", "build", "-o", programs+"/", "./testdata/plugin-go", "./testdata/hostile")
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		return 0, fmt.Errorf("build the fixtures: %w", err)
	}
	if code = m.Run(); code == 0 {
		err = goleak.Find()
	}
	return code, err
}

func TestSuite(t *testing.T) {
	servicetest.DependOnSources(t)
	t.Run("plain", func(t *testing.T) { loadertest.RunWithoutHostCalls(t, opener(false)) })
	t.Run("auto-mtls", func(t *testing.T) { loadertest.RunWithoutHostCalls(t, opener(true)) })
}

func opener(mtls bool) loadertest.Opener {
	return func(t *testing.T, o loadertest.Options) loadertest.Loader {
		heard := make(chan struct{}, 100)
		return listening{heard: heard, batch: mustOpen(t, Spec{
			Name: t.Name(), Path: filepath.Join(programs, "plugin-go"), AutoMTLS: mtls,
			Timeout: o.Timeout, MaxOutput: o.MaxOutput, MaxInstances: o.MaxInstances, MaxMemory: 256 << 20,
			Capabilities: capability.Set{Namespace: loadertest.Namespace, Settings: o.Settings, Log: slog.New(hearing{o.Log.Handler(), heard})},
		}).(*batch)}
	}
}

// listening waits for the line that a load logs: those of a process come beside
// its answers, and the suite looks for them at once.
type listening struct {
	*batch
	heard chan struct{}
}

func (l listening) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	r, err := l.batch.Load(ctx, req)
	if strings.HasPrefix(req.Key, "log/") {
		select {
		case <-l.heard:
		case <-time.After(10 * time.Second):
		}
	}
	return r, err
}

// hearing tells of each line of the program.
type hearing struct {
	slog.Handler
	heard chan struct{}
}

// Enabled leaves out what go-plugin has to say.
func (h hearing) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

func (h hearing) Handle(ctx context.Context, r slog.Record) error {
	err := h.Handler.Handle(ctx, r)
	if r.Level == slog.LevelInfo {
		h.heard <- struct{}{}
	}
	return err
}

// mustOpen opens a program and closes it at the end of the test.
func mustOpen(t testing.TB, spec Spec) Loader {
	t.Helper()
	l, err := Open(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}
