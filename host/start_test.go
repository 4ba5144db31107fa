package host_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/host"
	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// A program that cannot run yet keeps nobody else down when the service starts. Whoever
// changes the configuration is told instead.
func TestStartWithoutAProgram(t *testing.T) {
	prereq.Linux(t)
	servicetest.DependOnSources(t)
	dir := t.TempDir()
	database, file := filepath.Join(dir, "database"), filepath.Join(dir, "program")
	if out, err := exec.Command("go", "build", "-o", file, "../loaders/process/testdata/hostile").CombinedOutput(); err != nil {
		t.Fatalf("build the program: %v\n%s", err, out)
	}
	program := func(name string) string {
		return fmt.Sprintf("  %s: { type: cache, codec: string, loader: { process: { file: %q, args: [early, %q], dev: true } } }\n", name, file, database)
	}
	fine := "  fine: " + script("", "export const load = key => key")
	s := serve(t, fine+program("late"))
	s.wantBody("fine", "k", "k")
	var late health.NamespaceState
	if err := s.operate("GET", "namespaces/late", &late); err != nil || late.Loader.Status != "failing" || !strings.Contains(late.Loader.LastError.Message, "no database") {
		t.Errorf("%+v, %v", late.Loader, err)
	}

	s.write(fine + program("other"))
	if _, err := s.host.Reload(t.Context(), false); !isA[*loading.Error](err) {
		t.Errorf("a reload says %v", err)
	}
	cfg, err := s.read()
	if err != nil {
		t.Fatal(err)
	}
	if err := host.Check(t.Context(), cfg, host.Options{Logger: slog.New(slog.DiscardHandler)}, true); !isA[*loading.Error](err) {
		t.Errorf("a check says %v", err)
	}

	if err := os.WriteFile(database, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.until(func(string) bool { return s.get("late", "k").status == http.StatusOK }, "the program runs")
}
