package compat_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const module = "github.com/cocache/cocache"

// TestGoAPI runs apidiff on every importable package outside tests/.
func TestGoAPI(t *testing.T) {
	t.Parallel()
	apidiff := filepath.Join(t.TempDir(), "apidiff")
	servicetest.Shell{Dir: "../../tools"}.Run(t, "go", "build", "-o", apidiff, "golang.org/x/exp/cmd/apidiff")
	current := describeAPI(t, apidiff, "../../..")
	for _, release := range released.All() {
		t.Run(release.String(), func(t *testing.T) {
			source := compiledSource(t, release)
			for prefix, old := range describeAPI(t, apidiff, source) {
				checkChanges(t, source, servicetest.Shell{}.Run(t, apidiff, "-m", "-incompatible", old, current[prefix]))
			}
		})
	}
}

// describeAPI writes the export data of a source tree, and returns the files by import path.
func describeAPI(t *testing.T, apidiff, root string) map[string]string {
	files := map[string]string{}
	for prefix, env := range map[string][]string{
		module:               nil,
		module + "/sdk/wasm": {"GOOS=wasip1", "GOARCH=wasm"}, // empty on other platforms
	} {
		files[prefix] = filepath.Join(t.TempDir(), "exports")
		servicetest.Shell{Dir: root, Env: env}.Run(t, apidiff, "-m", "-w", files[prefix], prefix)
	}
	return files
}

// compiledSource returns a release's source after its binary is built. A go command that ran
// during that build would compile the same packages again.
func compiledSource(t *testing.T, release released.Release) string {
	t.Helper()
	release.Binary(t)
	return release.Source(t)
}

// checkChanges judges apidiff's report on the release whose source is given.
func checkChanges(t *testing.T, source, report string) {
	for change := range strings.Lines(report) {
		inTests := strings.HasPrefix(change, "- ./tests/") || strings.HasPrefix(change, "- package "+module+"/tests/")
		if !inTests && !removesExampleCommand(t, source, change) {
			t.Errorf("incompatible change %s", change)
		}
	}
}

// removesExampleCommand reports whether a change is the removal of a main package below examples/.
// apidiff lists such a package although no program can import it.
func removesExampleCommand(t *testing.T, source, change string) bool {
	dir, inExamples := strings.CutPrefix(strings.TrimSpace(change), "- package "+module+"/examples/")
	dir, removed := strings.CutSuffix(dir, ": removed")
	return inExamples && removed && servicetest.Shell{Dir: source}.Run(t, "go", "list", "-f", "{{.Name}}", "./examples/"+dir) == "main\n"
}
