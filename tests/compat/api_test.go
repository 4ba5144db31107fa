package compat_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/released"
	"github.com/cocache/cocache/tests/servicetest"
)

const module = "github.com/cocache/cocache"

// TestGoAPI runs apidiff on every importable package outside tests/.
func TestGoAPI(t *testing.T) {
	t.Parallel()
	apidiff := filepath.Join(t.TempDir(), "apidiff")
	servicetest.Shell{Dir: "../tools"}.Run(t, "go", "build", "-o", apidiff, "golang.org/x/exp/cmd/apidiff")
	for _, release := range released.All() {
		t.Run(release.String(), func(t *testing.T) { compareAPI(t, apidiff, release) })
	}
}

// compiledSource returns a release's source after its binary is built. A go command that ran
// during that build would compile the same packages again.
func compiledSource(t *testing.T, release released.Release) string {
	t.Helper()
	release.Binary(t)
	return release.Source(t)
}

func compareAPI(t *testing.T, apidiff string, release released.Release) {
	source := compiledSource(t, release)
	for prefix, env := range map[string][]string{
		module:               nil,
		module + "/sdk/wasm": {"GOOS=wasip1", "GOARCH=wasm"}, // empty on other platforms
	} {
		exports := filepath.Join(t.TempDir(), "exports")
		servicetest.Shell{Dir: source, Env: env}.Run(t, apidiff, "-m", "-w", exports, prefix)
		report := servicetest.Shell{Dir: "../..", Env: env}.Run(t, apidiff, "-m", "-incompatible", exports, prefix)
		for change := range strings.Lines(report) {
			if !strings.HasPrefix(change, "- ./tests/") && !strings.HasPrefix(change, "- package "+module+"/tests/") {
				t.Errorf("incompatible change %s", change)
			}
		}
	}
}
