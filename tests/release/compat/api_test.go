package compat_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/sdk"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const module = "github.com/cocache/cocache"

// TestGoAPI runs apidiff on every importable package outside tests/.
func TestGoAPI(t *testing.T) {
	t.Parallel()
	apidiff := filepath.Join(t.TempDir(), "apidiff")
	servicetest.Shell{Dir: "../../tools"}.Run(t, "go", "build", "-o", apidiff, "golang.org/x/exp/cmd/apidiff")
	current := map[string]string{}
	for prefix, env := range apiPrefixes {
		current[prefix] = filepath.Join(t.TempDir(), "exports")
		publicOnly(t, "../../..", env).Run(t, apidiff, "-m", "-w", current[prefix], prefix)
	}
	for _, release := range released.All() {
		t.Run(release.String(), func(t *testing.T) {
			for prefix, env := range apiPrefixes {
				shell := publicOnly(t, compiledSource(t, release), env)
				report := shell.Run(t, apidiff, "-m", "-incompatible", prefix, current[prefix])
				checkChanges(t, release, report)
				if prefix == module && release == released.Last() && !strings.Contains(report, "./sdk.Version: ") {
					t.Errorf("apidiff has missed the change of sdk.Version, so it may have compared nothing:\n%s", report)
				}
			}
		})
	}
}

// apiPrefixes has the environment in which the packages below each import path are compared.
var apiPrefixes = map[string][]string{
	module:               nil,
	module + "/sdk/wasm": {"GOOS=wasip1", "GOARCH=wasm"}, // empty on other platforms
}

// publicOnly returns a shell in a source tree, in which the go command's patterns match neither internal packages nor
// tests/. apidiff would otherwise compile and decode them, which takes most of its time, and then report nothing useful.
func publicOnly(t *testing.T, root string, env []string) servicetest.Shell {
	t.Helper()
	dir := t.TempDir()
	goMod := servicetest.ReadFile(t, filepath.Join(root, "go.mod")) + "\nignore internal\nignore ./tests\n"
	overlay := fmt.Sprintf(`{"Replace": {"go.mod": %q}}`, servicetest.WriteFile(t, dir, "go.mod", goMod))
	flags := strings.TrimSpace(servicetest.Shell{}.Run(t, "go", "env", "GOFLAGS"))
	flags += fmt.Sprintf(" '-overlay=%s'", servicetest.WriteFile(t, dir, "overlay.json", overlay))
	return servicetest.Shell{Dir: root, Env: append([]string{"GOFLAGS=" + flags}, env...)}
}

// compiledSource returns a release's source after its binary is built. A go command that ran
// during that build would compile the same packages again.
func compiledSource(t *testing.T, release released.Release) string {
	t.Helper()
	release.Binary(t)
	return release.Source(t)
}

// checkChanges judges apidiff's report on a release.
func checkChanges(t *testing.T, release released.Release, report string) {
	source := release.Source(t)
	for change := range strings.Lines(report) {
		if !raisesSDKVersion(release, change) && !removesExampleCommand(t, source, change) {
			t.Errorf("incompatible change %s", change)
		}
	}
}

// raisesSDKVersion reports whether a change is that of the constant with the version of the source.
func raisesSDKVersion(release released.Release, change string) bool {
	return strings.TrimSpace(change) == fmt.Sprintf("- ./sdk.Version: value changed from %q to %q", release, sdk.Version)
}

// removesExampleCommand reports whether a change is the removal of a main package below examples/.
// apidiff lists such a package although no program can import it.
func removesExampleCommand(t *testing.T, source, change string) bool {
	dir, inExamples := strings.CutPrefix(strings.TrimSpace(change), "- package "+module+"/examples/")
	dir, removed := strings.CutSuffix(dir, ": removed")
	return inExamples && removed && servicetest.Shell{Dir: source}.Run(t, "go", "list", "-f", "{{.Name}}", "./examples/"+dir) == "main\n"
}
