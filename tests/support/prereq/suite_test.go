package prereq_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// The cases run the go command, because it decides which output the user sees.
func TestSuite(t *testing.T) {
	prereq.Linux(t)
	servicetest.DependOnSources(t)
	const (
		ran     = "the heavy test ran"
		skipped = "skipped tests/support/prereq/testdata/heavy: run ./tests/run system, or ./tests/run only ./tests/support/prereq/testdata/heavy\n"
	)
	for name, c := range map[string]struct {
		suite, strict, flag string
		want                []string
		passes              bool
	}{
		"not selected":         {want: []string{skipped, "[no tests to run]"}, passes: true},
		"not selected, -v":     {flag: "-v", want: []string{skipped}, passes: true},
		"another suite":        {suite: "slow", want: []string{skipped}, passes: true},
		"another suite, in CI": {suite: "slow", strict: "1", want: []string{"is not selected", "./tests/run system"}},
		"its suite":            {suite: "system", want: []string{ran}},
		"any suite":            {suite: "any", want: []string{ran}},
		"named test":           {flag: "-run=Heavy", want: []string{ran}},
		"its own flag":         {flag: "-rounds=2", want: []string{ran}},
	} {
		t.Run(name, func(t *testing.T) {
			// Without -count, so that a case would fail if the result of a skip were cached.
			command := exec.Command("go", append([]string{"test", "-vet=off", "./testdata/heavy"}, strings.Fields(c.flag)...)...)
			command.Env = append(command.Environ(), "COCACHE_TEST_SUITE="+c.suite, "COCACHE_TEST_STRICT="+c.strict)
			out, err := command.CombinedOutput()
			if (err == nil) != c.passes {
				t.Errorf("error = %v, want success = %v", err, c.passes)
			}
			for _, want := range c.want {
				if strings.Count(string(out), want) != 1 {
					t.Errorf("want %q once in:\n%s", want, out)
				}
			}
		})
	}
}
