package arch_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/prereq"
	"github.com/cocache/cocache/tests/servicetest"
)

// recordingGo prints the arguments of go test instead of running it. It builds nothing.
const recordingGo = `#!/bin/sh
case $1 in
test) [ "$2" = -C ] || echo "go $*" ;;
build) ;;
*) exec "$REAL_GO" "$@" ;;
esac
`

// testedBy returns the packages that a suite of tests/run tests.
func testedBy(t *testing.T, suite ...string) (tested []string) {
	realGo, err := exec.LookPath("go")
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "go"), []byte(recordingGo), 0o755); err != nil {
		t.Fatal(err)
	}
	shell := servicetest.Shell{Dir: "../..", Env: []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "REAL_GO=" + realGo}}
	for line := range strings.Lines(shell.Run(t, "./tests/run", suite...)) {
		for word := range strings.FieldsSeq(line) {
			pkg := strings.TrimPrefix(strings.TrimPrefix(word, module), "./")
			if pkg != word && strings.HasPrefix(line, "go test ") {
				tested = append(tested, pkg)
			}
		}
	}
	return tested
}

// The race detector's suite does not count, because some tests are skipped there.
func TestCIRunsEveryPackageOnce(t *testing.T) {
	prereq.Linux(t)
	servicetest.ReadFile(t, "../run") // so that a change of it discards the cached result
	stages := regexp.MustCompile(`set -- setup (.*)`).FindStringSubmatch(servicetest.ReadFile(t, "../../.ci/run"))
	if stages == nil {
		t.Fatal(".ci/run has no default stages")
	}
	suitesOf := map[string][]string{}
	for suite := range strings.FieldsSeq(stages[1]) {
		if suite == "lint" || suite == "race" {
			continue
		}
		for _, pkg := range testedBy(t, suite) {
			suitesOf[pkg] = append(suitesOf[pkg], suite)
		}
	}
	for path := range strings.FieldsSeq(servicetest.Shell{Dir: "../.."}.Run(t, "go", "list", "./...")) {
		pkg := strings.TrimPrefix(path, module)
		if len(suitesOf[pkg]) != 1 && !strings.Contains(pkg, "/node_modules/") {
			t.Errorf("%s is in the suites %q, want exactly one", pkg, suitesOf[pkg])
		}
	}
}

func TestRaceDetectorCoversTheConcurrentCore(t *testing.T) {
	prereq.Linux(t)
	raced := testedBy(t, "race")
	for pkg := range strings.FieldsSeq("runtime/cache runtime/l1 lua loaders/js loaders/wasm host host/internal/region/mirror tests/regions tests/conformance") {
		if !slices.Contains(raced, pkg) {
			t.Errorf("./tests/run race does not test %s", pkg)
		}
	}
}
