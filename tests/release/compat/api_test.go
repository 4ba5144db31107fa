package compat_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// promisedPackages has the environment in which each is compiled.
var promisedPackages = map[string][]string{
	"runtime/cocache":      nil,
	"sdk/abi":              nil,
	"sdk/process":          nil,
	"sdk/process/loaderv1": nil,
	"sdk/wasm":             wasip1,
	"sdk/wasm/nethttp":     wasip1,
}

var wasip1 = []string{"GOOS=wasip1", "GOARCH=wasm"}

// TestGoAPI runs apidiff on the promised packages. All others may change.
func TestGoAPI(t *testing.T) {
	t.Parallel()
	apidiff := filepath.Join(t.TempDir(), "apidiff")
	servicetest.Shell{Dir: "../../tools"}.Run(t, "go", "build", "-o", apidiff, "golang.org/x/exp/cmd/apidiff")
	release := released.Last()
	release.Binary(t) // a go command that ran during this build would compile the same packages again
	exports := func(root, pkg string) string {
		path := filepath.Join(t.TempDir(), "exports")
		servicetest.Shell{Dir: root, Env: promisedPackages[pkg]}.Run(t, apidiff, "-w", path, "github.com/cocache/cocache/"+pkg)
		return path
	}
	compare := func(old, current string) string {
		return servicetest.Shell{}.Run(t, apidiff, "-incompatible", exports(release.Source(t), old), exports("../../..", current))
	}
	for pkg := range promisedPackages {
		if report := compare(pkg, pkg); report != "" {
			t.Errorf("%s has incompatible changes:\n%s", pkg, report)
		}
	}
	if report := compare("sdk/wasm", "sdk/abi"); !strings.Contains(report, "Context: removed") {
		t.Errorf("apidiff has missed that two packages differ, so it may have compared nothing:\n%s", report)
	}
}
