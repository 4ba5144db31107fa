package compat_test

import (
	"archive/zip"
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
		exports := filepath.Join(t.TempDir(), "exports")
		servicetest.Shell{Dir: "../../..", Env: env}.Run(t, apidiff, "-m", "-w", exports, prefix)
		current[prefix] = withoutInternalPackages(t, exports)
	}
	for _, release := range released.All() {
		t.Run(release.String(), func(t *testing.T) {
			for prefix, env := range apiPrefixes {
				shell := servicetest.Shell{Dir: compiledSource(t, release), Env: env}
				checkChanges(t, release, shell.Run(t, apidiff, "-m", "-incompatible", prefix, current[prefix]))
			}
		})
	}
}

// apiPrefixes has the environment in which the packages below each import path are compared.
var apiPrefixes = map[string][]string{
	module:               nil,
	module + "/sdk/wasm": {"GOOS=wasip1", "GOARCH=wasm"}, // empty on other platforms
}

// withoutInternalPackages returns a copy of apidiff's archive of export data. apidiff ignores internal packages, but
// only after decoding them, which takes most of its time. A public package that the copy lacked would count as removed.
func withoutInternalPackages(t *testing.T, path string) string {
	t.Helper()
	content := servicetest.ReadFile(t, path)
	archive, err := zip.NewReader(strings.NewReader(content), int64(len(content)))
	if err != nil {
		t.Fatal(err)
	}
	var public strings.Builder
	w := zip.NewWriter(&public)
	for _, file := range archive.File {
		if strings.Contains(file.Name, "/internal/") {
			continue
		}
		if err := w.Copy(file); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return servicetest.WriteFile(t, t.TempDir(), "exports", public.String())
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
		inTests := strings.HasPrefix(change, "- ./tests/") || strings.HasPrefix(change, "- package "+module+"/tests/")
		if !inTests && !raisesSDKVersion(release, change) && !removesExampleCommand(t, source, change) {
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
