package arch_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// recordingGo prints the arguments of go test instead of running it. It builds nothing.
const recordingGo = `#!/bin/sh
case $1 in
test) [ "$2" = -C ] || echo "go $*" ;;
build) ;;
*) exec "$REAL_GO" "$@" ;;
esac
`

// testedBy returns the packages that a suite of tests/run tests with the race detector, or those without it.
func testedBy(t *testing.T, suite string, race bool) (tested []string) {
	realGo, err := exec.LookPath("go")
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "go"), []byte(recordingGo), 0o755); err != nil {
		t.Fatal(err)
	}
	shell := servicetest.Shell{Dir: "../..", Env: []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "REAL_GO=" + realGo}}
	for line := range strings.Lines(shell.Run(t, "./tests/run", suite)) {
		if !strings.HasPrefix(line, "go test ") || strings.Contains(line, " -race ") != race {
			continue
		}
		for word := range strings.FieldsSeq(line) {
			pkg := strings.TrimPrefix(strings.TrimPrefix(word, module), "./")
			if pkg != word {
				tested = append(tested, pkg)
			}
		}
	}
	return tested
}

// suitesOfCI returns the default stages of .ci/run that run tests.
func suitesOfCI(t *testing.T) []string {
	prereq.Linux(t)
	servicetest.ReadFile(t, "../run") // so that a change of it discards the cached result
	stages := regexp.MustCompile(`set -- setup (.*)`).FindStringSubmatch(servicetest.ReadFile(t, "../../.ci/run"))
	if stages == nil {
		t.Fatal(".ci/run has no default stages")
	}
	return slices.DeleteFunc(strings.Fields(stages[1]), func(stage string) bool { return stage == "lint" })
}

// A run with the race detector does not count, because some tests are skipped there.
func TestCIRunsEveryPackageOnce(t *testing.T) {
	suitesOf := map[string][]string{}
	for _, suite := range suitesOfCI(t) {
		for _, pkg := range testedBy(t, suite, false) {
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
	if !slices.Contains(suitesOfCI(t), "race") {
		t.Error(".ci/run does not run the suite race")
	}
	raced := testedBy(t, "race", true)
	for pkg := range strings.FieldsSeq("runtime/cache runtime/l1 lua loaders/js loaders/wasm host host/internal/region/mirror tests/robustness/regions tests/conformance") {
		if !slices.Contains(raced, pkg) {
			t.Errorf("./tests/run race does not test %s", pkg)
		}
	}
}
