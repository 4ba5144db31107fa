// Package deploy_test checks each file in examples/deploy with the tool that reads it.
package deploy_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/prereq"
	"github.com/cocache/cocache/tests/servicetest"
)

const examples = "../../examples/deploy/"

// tokenDigests configures the tokens "app" and "monitoring".
var tokenDigests = []string{
	fmt.Sprintf("APP_TOKEN_SHA256=%x", sha256.Sum256([]byte("app"))),
	fmt.Sprintf("MONITORING_TOKEN_SHA256=%x", sha256.Sum256([]byte("monitoring"))),
}

// copyExamples returns a shell in a copy of the examples, with the .env file that the README asks for.
func copyExamples(t *testing.T) servicetest.Shell {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(examples)); err != nil {
		t.Fatal(err)
	}
	servicetest.WriteFile(t, dir, ".env", strings.Join(tokenDigests, "\n"))
	return servicetest.Shell{Dir: dir}
}

func wantCounts(t *testing.T, text string, counts map[string]int) {
	t.Helper()
	for part, want := range counts {
		if got := strings.Count(text, part); got != want {
			t.Errorf("%q occurs %d times, want %d, in:\n%s", part, got, want, text)
		}
	}
}

func TestDockerfile(t *testing.T) {
	linter := filepath.Join(prereq.NodeModules(t, "../tools"), ".bin", "dockerfile-utils")
	if report := copyExamples(t).Run(t, linter, "lint", "Dockerfile"); report != "" {
		t.Error(report)
	}
}

func TestCompose(t *testing.T) {
	compose := prereq.Program(t, "docker-compose", "install Docker Compose 2 or later (conda-forge: docker-compose)")
	if version := (servicetest.Shell{}).Run(t, compose, "version", "--short"); strings.HasPrefix(version, "1.") {
		prereq.Missing(t, "Docker Compose 2 or later", "upgrade docker-compose")
	}
	wantCounts(t, copyExamples(t).Run(t, compose, "config"), map[string]int{"target: /etc/cocache/config.yaml": 2, "image: valkey/": 1})
}

func TestKubernetes(t *testing.T) {
	kustomize := prereq.Program(t, "kustomize", "install kustomize from conda-forge or Homebrew")
	// A generated name occurs in its object and in the Deployment that refers to it.
	wantCounts(t, copyExamples(t).Run(t, kustomize, "build"), map[string]int{
		"name: cocache-config-": 2, "name: cocache-tokens-": 2, "image: registry.example.com/cocache:dev": 1,
	})
}

func TestSystemdUnit(t *testing.T) {
	unit := servicetest.ReadFile(t, examples+"cocache.service")
	wantCounts(t, unit, map[string]int{
		"\nType=notify\n": 1, "\nKillMode=mixed\n": 1, "\nExecReload=": 1, "\nCacheDirectory=cocache\n": 1, "\n[Install]\nWantedBy=": 1,
	})
	analyze := prereq.Program(t, "systemd-analyze", "install the package systemd (Linux only)")
	// verify requires the unit's executables to exist.
	unit = strings.NewReplacer("/usr/local/bin/cocache-run", analyze, "/bin/kill", analyze).Replace(unit)
	path := servicetest.WriteFile(t, t.TempDir(), "cocache.service", unit)
	// It exits with 0 after ignoring an invalid setting, and may warn about other units.
	if out, err := exec.Command(analyze, "verify", path).CombinedOutput(); err != nil || strings.Contains(string(out), "cocache.service") {
		t.Errorf("systemd-analyze verify: %v\n%s", err, out)
	}
}
