package released

import (
	"runtime"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// DebianPackage returns the path of the release's package for an architecture, built as that release built it.
func (r Release) DebianPackage(t testing.TB, architecture string) string {
	t.Helper()
	return r.cached(t, "cocache-"+runtime.Version()+"-"+architecture+".deb", func(path string) {
		prereq.Program(t, "goreleaser", "install the version in tests/tools/environment.yaml")
		shell := servicetest.Shell{Dir: t.TempDir()}
		root := strings.TrimSpace(string(output(t, "git", "rev-parse", "--show-toplevel")))
		shell.Run(t, "git", "clone", "--quiet", "--no-checkout", root, ".") // .ci/packages needs a checkout
		shell.Run(t, "git", "checkout", "--quiet", r.commit)
		shell.Run(t, ".ci/packages", "dist", "linux_"+architecture)
		shell.Run(t, "cp", "dist/cocache_"+r.version+"_"+architecture+".deb", path)
	})
}
