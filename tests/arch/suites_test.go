package arch_test

// This file checks which tests CI runs. It records the commands of tests/run instead of running them.

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// recordingGo prints the arguments of go test instead of running it. It builds nothing.
const recordingGo = `#!/bin/sh
case $1 in
test) echo "go $*" ;;
build) ;;
*) exec "$REAL_GO" "$@" ;;
esac
`

// benchModule is the only other module with tests. One command of CI tests all its packages.
const benchModule = "tests/bench"

// testRun is a package's part of one go test command.
type testRun struct {
	stage       string
	race, short bool
	filtered    bool // by -run or -skip
}

// stagesOfCI returns the default stages of .ci/run, without setup.
func stagesOfCI(t *testing.T) []string {
	stages := regexp.MustCompile(`set -- setup (.*)`).FindStringSubmatch(servicetest.ReadFile(t, "../../.ci/run"))
	if stages == nil {
		t.Fatal(".ci/run has no default stages")
	}
	return strings.Fields(stages[1])
}

var recorded struct {
	once sync.Once
	runs map[string][]testRun
}

// runsOfCI returns the runs of all stages, by the package's directory.
func runsOfCI(t *testing.T) map[string][]testRun {
	prereq.Linux(t)
	recorded.once.Do(func() {
		for _, script := range []string{"../run", "../tools/packages.sh"} {
			servicetest.ReadFile(t, script) // so that a change of it discards the cached result
		}
		bin := t.TempDir()
		realGo, err := exec.LookPath("go")
		if err == nil {
			err = os.WriteFile(filepath.Join(bin, "go"), []byte(recordingGo), 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
		shell := servicetest.Shell{Dir: "../..", Env: []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "REAL_GO=" + realGo, "COCACHE_TEST_ONCE=1"}}
		runs := map[string][]testRun{}
		for _, stage := range stagesOfCI(t) {
			if stage != "lint" {
				addRuns(runs, stage, shell.Run(t, "./tests/run", stage))
			}
		}
		recorded.runs = runs
	})
	if recorded.runs == nil {
		t.Fatal("an earlier test could not record the commands of CI")
	}
	return recorded.runs
}

func addRuns(runs map[string][]testRun, stage, output string) {
	for line := range strings.Lines(output) {
		if !strings.HasPrefix(line, "go test ") {
			continue
		}
		words := strings.Fields(line)
		has := func(flag string) bool {
			return slices.ContainsFunc(words, func(word string) bool { return word == flag || strings.HasPrefix(word, flag+"=") })
		}
		run := testRun{stage: stage, race: has("-race"), short: has("-short"), filtered: has("-run") || has("-skip")}
		for _, word := range words {
			pkg := strings.TrimPrefix(strings.TrimPrefix(word, module), "./")
			if pkg == "..." && slices.Contains(words, benchModule) {
				pkg = benchModule
			}
			if pkg != word {
				runs[pkg] = append(runs[pkg], run)
			}
		}
	}
}

// goPackage is what go list says about a package.
type goPackage struct {
	Dir, ImportPath                    string
	GoFiles, TestGoFiles, XTestGoFiles []string
	IgnoredGoFiles                     []string // by their build constraints
}

// listPackages returns the packages of the module in dir, by their directories.
func listPackages(t *testing.T, dir string, flags ...string) map[string]goPackage {
	args := slices.Concat([]string{"list", "-find", "-json=Dir,ImportPath,GoFiles,TestGoFiles,XTestGoFiles,IgnoredGoFiles"}, flags, []string{"./..."})
	output := json.NewDecoder(strings.NewReader(servicetest.Shell{Dir: filepath.Join("../..", dir)}.Run(t, "go", args...)))
	all := map[string]goPackage{}
	for output.More() {
		var p goPackage
		if err := output.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(p.ImportPath, "/node_modules/") {
			all[strings.TrimPrefix(p.ImportPath, module)] = p
		}
	}
	return all
}

func (p goPackage) testFiles() []string { return slices.Concat(p.TestGoFiles, p.XTestGoFiles) }

func (p goPackage) source(t *testing.T, files ...string) string {
	var all strings.Builder
	for _, name := range files {
		all.WriteString(servicetest.ReadFile(t, filepath.Join(p.Dir, name)))
	}
	return all.String()
}

var (
	testDeclaration = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)\w*)\(`)
	asksForShort    = regexp.MustCompile(`\btesting\.Short\(\)`)
	suiteGuard      = regexp.MustCompile(`(?m)^\s*prereq\.Suite\("(\w+)"\)$`)
)

// A run covers a test if it compiles the test's file, and no flag can leave the test out.
func TestCIRunsEveryTest(t *testing.T) {
	runs := runsOfCI(t)
	plain, raced := listPackages(t, "."), listPackages(t, ".", "-tags=race")
	for pkg, p := range listPackages(t, benchModule) {
		plain[pkg] = p
	}
	checked := 0
	for pkg, p := range plain {
		if asksForShort.MatchString(p.source(t, p.GoFiles...)) {
			t.Errorf("%s asks for -short outside its tests, which hides from CI what its importers skip", pkg)
		}
		candidates := runs[pkg]
		if within(pkg, benchModule) {
			candidates = runs[benchModule]
		}
		skipsIfShort := asksForShort.MatchString(p.source(t, p.testFiles()...))
		for _, file := range slices.Concat(p.testFiles(), p.IgnoredGoFiles) {
			covered := slices.ContainsFunc(candidates, func(run testRun) bool {
				built := p
				if run.race {
					built = raced[pkg]
				}
				maySkip := run.filtered || run.short && skipsIfShort
				return slices.Contains(built.testFiles(), file) && !maySkip
			})
			for _, test := range testDeclaration.FindAllStringSubmatch(p.source(t, file), -1) {
				checked++
				if !covered && test[1] != "TestMain" {
					t.Errorf("no stage of CI is sure to run %s of %s/%s; the package's runs are %+v", test[1], pkg, file, candidates)
				}
			}
		}
	}
	if checked == 0 {
		t.Error("found no test")
	}
}

// A package runs a second time only with the race detector, and only if it is in the default suite, or
// if the two runs differ.
func TestCIRunsEveryPackageOnce(t *testing.T) {
	runs, raced := runsOfCI(t), listPackages(t, ".", "-tags=race")
	differs := regexp.MustCompile(asksForShort.String() + `|/rawsocket"`)
	for pkg, p := range listPackages(t, ".") {
		plain := slices.DeleteFunc(slices.Clone(runs[pkg]), func(run testRun) bool { return run.race })
		racedRuns := len(runs[pkg]) - len(plain)
		switch {
		case len(runs[pkg]) == 0 || len(plain) > 1 || racedRuns > 1:
			t.Errorf("%s has the runs %+v, want one, or one with and one without the race detector", pkg, runs[pkg])
		case len(runs[pkg]) == 1 || plain[0].stage == "short":
		case slices.Equal(p.IgnoredGoFiles, raced[pkg].IgnoredGoFiles) && !differs.MatchString(p.source(t, slices.Concat(p.GoFiles, p.testFiles())...)):
			t.Errorf("the stages %s and race run the same tests of %s", plain[0].stage, pkg)
		}
	}
}

// go test ./... must skip the heavy packages, and the command that it prints must run them.
func TestHeavyPackagesNameTheirSuite(t *testing.T) {
	runs := runsOfCI(t)
	for pkg, p := range listPackages(t, ".") {
		guard := suiteGuard.FindStringSubmatch(p.source(t, p.testFiles()...))
		for _, run := range runs[pkg] {
			isHeavy := within(pkg, "tests") && len(p.testFiles()) > 0 && run.stage != "short" && run.stage != "unit"
			switch {
			case run.race:
			case guard != nil && guard[1] != run.stage:
				t.Errorf("%s names the suite %s, but the stage %s runs it", pkg, guard[1], run.stage)
			case guard == nil && isHeavy:
				t.Errorf("%s needs a TestMain that calls prereq.Suite(%q)", pkg, run.stage)
			}
		}
	}
}

func TestRaceDetectorCoversTheConcurrentCore(t *testing.T) {
	runs := runsOfCI(t)
	for pkg := range strings.FieldsSeq("runtime/cache runtime/l1 lua loaders/js loaders/wasm host host/internal/region/mirror " +
		"tests/robustness/peers tests/robustness/regions tests/conformance") {
		if !slices.ContainsFunc(runs[pkg], func(run testRun) bool { return run.race }) {
			t.Errorf("CI does not test %s with the race detector", pkg)
		}
	}
}

func TestWorkflowHasAJobForEachStage(t *testing.T) {
	want := "stage: [" + strings.Join(stagesOfCI(t), ", ") + "]"
	if !strings.Contains(servicetest.ReadFile(t, "../../.github/workflows/test.yaml"), want) {
		t.Errorf("the matrix of .github/workflows/test.yaml must be %s", want)
	}
}
