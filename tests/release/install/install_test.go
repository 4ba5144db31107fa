// Package install_test installs cocache the way users do, and uses the result
// outside the checkout.
package install_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	module  = "github.com/cocache/cocache"
	version = "0.9.0"
)

func TestFromGit(t *testing.T) {
	t.Parallel()
	env := moduleEnvironment(t, taggedRepository(t))
	t.Run("go install", func(t *testing.T) {
		dir := t.TempDir()
		servicetest.Shell{Dir: dir, Env: append(env, "GOBIN="+dir)}.Run(t, "go", "install", module+"/cmd/cocache-run@v"+version)
		binary := filepath.Join(dir, "cocache-run")
		if got := (servicetest.Shell{}).Run(t, binary, "version"); !strings.Contains(got, "(commit v"+version+",") {
			t.Errorf("version = %q, want the tag", got)
		}
		testFirstUse(t, binary)
	})
	t.Run("go get", func(t *testing.T) {
		shell := servicetest.Shell{Dir: t.TempDir(), Env: env}
		servicetest.WriteFile(t, shell.Dir, "main.go", documentedProgram(t))
		shell.Run(t, "go", "mod", "init", "example.com/consumer")
		shell.Run(t, "go", "get", module+"/runtime/cocache")
		if got := shell.Run(t, "go", "run", "."); got != "user 42\n" {
			t.Errorf("the consumer printed %q", got)
		}
	})
}

// documentedProgram returns the first Go code block of docs/guides/go.md.
func documentedProgram(t *testing.T) string {
	_, rest, _ := strings.Cut(servicetest.ReadFile(t, "../../../docs/guides/go.md"), "```go\n")
	program, _, _ := strings.Cut(rest, "```")
	_, body, _ := strings.Cut(program, "func main() {")
	setup, _, found := strings.Cut(body, ".Get(")
	if !found || strings.Count(setup, "\n") > 15 {
		t.Fatalf("main must call Get within 15 lines:\n%s", program)
	}
	return program
}

// taggedRepository commits the working tree in a temporary git repository, and tags the commit with the version.
// As in a release, the commit's changelog does not call that version unreleased.
func taggedRepository(t *testing.T) string {
	git := prereq.Program(t, "git", "install the package git")
	repository := t.TempDir()
	snapshot := servicetest.Shell{Dir: "../../..", Env: []string{"GIT_DIR=" + repository, "GIT_CONFIG_GLOBAL=" + os.DevNull}}
	snapshot.Run(t, git, "init", "--bare")
	// The commit has enough objects to start a repack, which would continue in the background after the test.
	snapshot.Run(t, git, "config", "maintenance.auto", "false")
	snapshot.Run(t, git, "config", "gc.auto", "0")
	snapshot.Run(t, git, "--work-tree=.", "add", "--all")
	edited := servicetest.Shell{Dir: t.TempDir(), Env: snapshot.Env}
	changelog := servicetest.ReadFile(t, "../../../CHANGELOG.md")
	servicetest.WriteFile(t, edited.Dir, "CHANGELOG.md", strings.Replace(changelog, version+" (unreleased)", version, 1))
	edited.Run(t, git, "--work-tree=.", "add", "CHANGELOG.md")
	snapshot.Run(t, git, "--work-tree=.", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--message=Snapshot")
	snapshot.Run(t, git, "tag", "v"+version)
	return repository
}

// moduleEnvironment returns an environment in which Go fetches the module from a repository, into a
// temporary module cache. The user's module cache is the proxy for dependencies.
func moduleEnvironment(t *testing.T, repository string) []string {
	checkout := servicetest.Shell{Dir: "../../.."}
	checkout.Run(t, "go", "mod", "download")
	goEnv := func(name string) string { return strings.TrimSpace(checkout.Run(t, "go", "env", name)) }
	return []string{
		"GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://" + repository + ".insteadOf",
		"GIT_CONFIG_VALUE_0=https://" + module,
		"GIT_ALLOW_PROTOCOL=file",
		"GONOPROXY=" + module,
		"GOPROXY=file://" + filepath.Join(goEnv("GOMODCACHE"), "cache", "download"),
		"GONOSUMDB=*",
		"GOMODCACHE=" + t.TempDir(),
		"GOFLAGS=-modcacherw " + goEnv("GOFLAGS"),
	}
}
