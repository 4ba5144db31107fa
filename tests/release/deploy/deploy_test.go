// Package deploy_test checks each file in examples/deploy with the tool that reads it.
package deploy_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const examples = "../../../examples/deploy/"

// tokenDigests configures the tokens "app" and "monitoring".
var tokenDigests = []string{
	fmt.Sprintf("APP_TOKEN_SHA256=%x", sha256.Sum256([]byte("app"))),
	fmt.Sprintf("MONITORING_TOKEN_SHA256=%x", sha256.Sum256([]byte("monitoring"))),
}

// secret has the variables that the chart's Secret and Compose's .env file need.
// It configures the tokens "operator" and "monitoring".
var secret = []string{
	"DEPLOY_KEY=the-key-of-all-instances",
	"REDIS_PASSWORD=" + redisPassword,
	fmt.Sprintf("OPERATOR_TOKEN_SHA256=%x", sha256.Sum256([]byte("operator"))),
	fmt.Sprintf("MONITORING_TOKEN_SHA256=%x", sha256.Sum256([]byte("monitoring"))),
}

const redisPassword = "the-password-of-redis"

// copyExamples returns a shell in a copy of the examples, with the .env file that the README asks for.
func copyExamples(t *testing.T) servicetest.Shell {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(examples)); err != nil {
		t.Fatal(err)
	}
	servicetest.WriteFile(t, dir, ".env", strings.Join(secret, "\n"))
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
	linter := filepath.Join(prereq.NodeModules(t, "../../tools"), ".bin", "dockerfile-utils")
	if report := copyExamples(t).Run(t, linter, "lint", "Dockerfile"); report != "" {
		t.Error(report)
	}
}

func TestCompose(t *testing.T) {
	compose := prereq.Program(t, "docker-compose", "install Docker Compose 2 or later (conda-forge: docker-compose)")
	if version := (servicetest.Shell{}).Run(t, compose, "version", "--short"); strings.HasPrefix(version, "1.") {
		prereq.Missing(t, "Docker Compose 2 or later", "upgrade docker-compose")
	}
	counts := map[string]int{"/chart/config.yaml": 2, "target: /etc/cocache/config.yaml": 2, "target: /etc/valkey/valkey.conf": 1}
	for _, variable := range regexp.MustCompile(`\$\{(\w+)`).FindAllStringSubmatch(servicetest.ReadFile(t, chart+"/config.yaml"), -1) {
		counts[" "+variable[1]+": "] = 2 // both instances get it
	}
	services, _, _ := strings.Cut(copyExamples(t).Run(t, compose, "config"), "\nx-cocache:")
	wantCounts(t, services, counts)
}

func TestSystemdUnit(t *testing.T) {
	unit := servicetest.ReadFile(t, examples+"cocache.service")
	wantCounts(t, unit, map[string]int{
		"\nType=notify\n": 1, "\nKillMode=mixed\n": 1, "\nExecReload=": 1, "\nCacheDirectory=cocache\n": 1, "\n[Install]\nWantedBy=": 1,
	})
	analyze := prereq.Program(t, "systemd-analyze", "install the package systemd (Linux only)")
	// verify requires the unit's executables to exist.
	unit = strings.NewReplacer("=cocache-run", "="+analyze, "/bin/kill", analyze).Replace(unit)
	path := servicetest.WriteFile(t, t.TempDir(), "cocache.service", unit)
	// It exits with 0 after ignoring an invalid setting, and may warn about other units.
	if out, err := exec.Command(analyze, "verify", path).CombinedOutput(); err != nil || strings.Contains(string(out), "cocache.service") {
		t.Errorf("systemd-analyze verify: %v\n%s", err, out)
	}
}
