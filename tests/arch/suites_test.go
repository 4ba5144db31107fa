package arch_test

// This file checks which tests CI runs. It records the commands of tests/run instead of running them.

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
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
	pattern     *regexp.Regexp // of -run; nil for all tests
	skips       bool           // with -skip
}

// guestSuite boots virtual machines, which takes too long for CI. The release workflow runs it.
const guestSuite = "guest"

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

// runsOfCI returns the runs of all stages and of guestSuite, by the package's directory.
func runsOfCI(t *testing.T) map[string][]testRun {
	prereq.Linux(t)
	recorded.once.Do(func() { recorded.runs = record(t, "1", append(stagesOfCI(t), guestSuite)) })
	if recorded.runs == nil {
		t.Fatal("an earlier test could not record the commands of CI")
	}
	return recorded.runs
}

// record returns the runs of some suites, with a value of COCACHE_TEST_ONCE.
func record(t *testing.T, once string, suites []string) map[string][]testRun {
	prereq.Linux(t)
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
	shell := servicetest.Shell{Dir: "../..", Env: []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "REAL_GO=" + realGo, "COCACHE_TEST_ONCE=" + once}}
	runs := map[string][]testRun{}
	for _, suite := range suites {
		if suite != "lint" {
			addRuns(runs, suite, shell.Run(t, "./tests/run", suite))
		}
	}
	return runs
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
		run := testRun{stage: stage, race: has("-race"), short: has("-short"), skips: has("-skip")}
		if has("-run") {
			run.pattern = regexp.MustCompile(words[slices.Index(words, "-run")+1])
		}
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
	servicetest.DependOnSources(t)
	args := slices.Concat([]string{"list", "-find", "-json=Dir,ImportPath,GoFiles,TestGoFiles,XTestGoFiles,IgnoredGoFiles"}, flags, []string{"./..."})
	output := json.NewDecoder(strings.NewReader(servicetest.Shell{Dir: filepath.Join("../..", dir)}.Run(t, "go", args...)))
	all := map[string]goPackage{}
	for output.More() {
		var p goPackage
		if err := output.Decode(&p); err != nil {
			t.Fatal(err)
		}
		all[strings.TrimPrefix(p.ImportPath, module)] = p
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

// declaredTest is a test, fuzz target or example.
type declaredTest struct {
	name, file   string
	skipsIfShort bool // it may, because it or a helper of its package asks for -short
}

// tests includes those in files that a build constraint excludes.
func (p goPackage) tests(t *testing.T) (tests []declaredTest) {
	helperAsks := false
	for _, name := range slices.Concat(p.testFiles(), p.IgnoredGoFiles) {
		if !strings.HasSuffix(name, "_test.go") {
			continue
		}
		source := p.source(t, name)
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range file.Decls {
			asks := asksForShort.MatchString(source[declaration.Pos()-file.FileStart : declaration.End()-file.FileStart])
			f, isFunction := declaration.(*ast.FuncDecl)
			if isFunction && f.Recv == nil && testName.MatchString(f.Name.Name) && f.Name.Name != "TestMain" {
				tests = append(tests, declaredTest{name: f.Name.Name, file: name, skipsIfShort: asks})
			} else if asks {
				helperAsks = true
			}
		}
	}
	for i := range tests {
		tests[i].skipsIfShort = tests[i].skipsIfShort || helperAsks
	}
	return tests
}

var (
	testName     = regexp.MustCompile(`^(Test|Fuzz|Example)`)
	asksForShort = regexp.MustCompile(`\btesting\.Short\(\)`)
	suiteGuard   = regexp.MustCompile(`(?m)^\s*prereq\.Suite\("(\w+)"\)$`)
)

// covers reports whether the run compiles a test, and no flag can leave out a part of it.
func (run testRun) covers(test declaredTest, plain, raced goPackage) bool {
	built := plain
	if run.race {
		built = raced
	}
	compiled := slices.Contains(built.testFiles(), test.file)
	picked := run.pattern == nil || run.pattern.MatchString(test.name)
	maySkip := run.skips || run.short && test.skipsIfShort
	return compiled && picked && !maySkip
}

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
		for _, test := range p.tests(t) {
			checked++
			if !slices.ContainsFunc(candidates, func(run testRun) bool { return run.covers(test, p, raced[pkg]) }) {
				t.Errorf("no stage of CI is sure to run %s of %s; the package's runs are %+v", test.name, pkg, candidates)
			}
		}
	}
	if checked == 0 {
		t.Error("found no test")
	}
}

// A package runs at most once with the race detector and once without it. Both runs have the same test only
// in the default suite, or if the detector replaces code of the package.
func TestCIRunsEveryPackageOnce(t *testing.T) {
	runs, raced := runsOfCI(t), listPackages(t, ".", "-tags=race")
	for pkg, p := range listPackages(t, ".") {
		plainRuns := slices.DeleteFunc(slices.Clone(runs[pkg]), func(run testRun) bool { return run.race })
		if len(plainRuns) > 1 || len(runs[pkg])-len(plainRuns) > 1 {
			t.Errorf("%s has the runs %+v, want at most one with the race detector and one without it", pkg, runs[pkg])
		}
		if len(runs[pkg]) != 2 || len(plainRuns) != 1 {
			continue
		}
		usesRawSockets := strings.Contains(p.source(t, slices.Concat(p.GoFiles, p.testFiles())...), `/rawsocket"`)
		hasOtherFiles := !slices.Equal(p.IgnoredGoFiles, raced[pkg].IgnoredGoFiles)
		if plainRuns[0].stage == "short" || usesRawSockets || hasOtherFiles {
			continue
		}
		for _, test := range p.tests(t) {
			if runs[pkg][0].covers(test, p, raced[pkg]) && runs[pkg][1].covers(test, p, raced[pkg]) {
				t.Errorf("the stages %s and race both run %s of %s", plainRuns[0].stage, test.name, pkg)
			}
		}
	}
}

// go test ./... must skip the heavy packages, and the command that it prints must run them.
func TestHeavyPackagesNameTheirSuite(t *testing.T) {
	homes := map[string]string{}
	suites := slices.DeleteFunc(append(stagesOfCI(t), guestSuite), func(stage string) bool { return stage == "race" })
	for pkg, runs := range record(t, "", suites) {
		homes[pkg] = runs[0].stage
	}
	for pkg, p := range listPackages(t, ".") {
		guard := suiteGuard.FindStringSubmatch(p.source(t, p.testFiles()...))
		home := homes[pkg]
		isHeavy := within(pkg, "tests") && len(p.testFiles()) > 0 && home != "short" && home != "unit"
		switch {
		case guard != nil && guard[1] != home:
			t.Errorf("%s names the suite %s, but is in the suite %q", pkg, guard[1], home)
		case guard == nil && isHeavy:
			t.Errorf("%s needs a TestMain that calls prereq.Suite(%q)", pkg, home)
		}
	}
}

func TestRaceDetectorCoversTheConcurrentCore(t *testing.T) {
	runs := runsOfCI(t)
	for pkg := range strings.FieldsSeq("runtime/cache runtime/l1 lua loaders/js loaders/wasm host host/internal/region/mirror " +
		"tests/e2e/peers tests/e2e/regions tests/protocol/conformance") {
		if !slices.ContainsFunc(runs[pkg], func(run testRun) bool { return run.race }) {
			t.Errorf("CI does not test %s with the race detector", pkg)
		}
	}
}

// The suites short, unit and race reuse cached results, which Go must discard when the input of a child process changes.
// This check is per package, so it does not notice that -short or -run skips the only declaration.
func TestCachedTestsDeclareWhatTheirProgramsRead(t *testing.T) {
	var (
		readsNoSource = regexp.MustCompile(`exec\.Command(Context)?\((t\.Context\(\), )?(os\.Args\[0\]|"/|"true"|"sh", "-c", "sleep )`)
		runsProgram   = regexp.MustCompile(`exec\.Command|servicetest\.Shell`)
		declares      = regexp.MustCompile(`servicetest\.(DependOnSources|Build)\(`)
	)
	runs := runsOfCI(t)
	for pkg, p := range listPackages(t, ".") {
		isCached := slices.ContainsFunc(runs[pkg], func(run testRun) bool { return run.race || run.stage == "short" || run.stage == "unit" })
		source := readsNoSource.ReplaceAllString(p.source(t, p.testFiles()...), "")
		if isCached && runsProgram.MatchString(source) && !declares.MatchString(source) {
			t.Errorf("the tests of %s run programs, so they must call servicetest.DependOnSources", pkg)
		}
	}
}

func TestWorkflowHasAJobForEachStage(t *testing.T) {
	want := "stage: [" + strings.Join(stagesOfCI(t), ", ") + "]"
	if !strings.Contains(servicetest.ReadFile(t, "../../.github/workflows/test.yaml"), want) {
		t.Errorf("the matrix of .github/workflows/test.yaml must be %s", want)
	}
}
