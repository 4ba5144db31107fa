package mutation

import (
	"errors"
	"strings"
	"testing"
)

// The judge must be able to say no, and must not take another's failure for the test's.
func TestJudge(t *testing.T) {
	const begun = "=== RUN   TestPut\n"
	failed := errors.New("exit status 1")
	for name, c := range map[string]struct {
		out    string
		err    error
		caught bool
	}{
		"failed":            {begun + "--- FAIL: TestPut (0.01s)\nFAIL\n", failed, true},
		"panicked":          {begun + "panic: boom\n", failed, true},
		"hung":              {begun + "panic: test timed out after 1m0s\n", failed, true},
		"passed":            {begun + "--- PASS: TestPut (0.01s)\nPASS\n", nil, false},
		"passed unseen":     {begun + "half a line--- PASS: TestPut (0.01s)\nPASS\n", nil, false},
		"passed, then leak": {begun + "--- PASS: TestPut (0.01s)\nPASS\ngoleak: found 1 goroutine\n", failed, false},
		"another failed":    {"=== RUN   TestPutAll\n--- FAIL: TestPutAll (0.01s)\nFAIL\n", failed, false},
		"skipped":           {begun + "--- SKIP: TestPut (0.00s)\nPASS\n", nil, false},
		"no test":           {"testing: warning: no tests to run\nPASS\n", nil, false},
		"does not build":    {"./put.go:1:1: syntax error\nFAIL\truntime/cache [build failed]\n", failed, false},
	} {
		if err := (catcher{"./runtime/cache", "TestPut/a_subtest"}).judge(c.out, c.err); (err == nil) != c.caught {
			t.Errorf("%s: %v, want caught %v", name, err, c.caught)
		}
	}
}

func TestSummaryCountsOnlyPatchesWithATest(t *testing.T) {
	tested := []catcher{{"./runtime/cache", "TestPut"}}
	got := summary([]*fence{{catchers: tested}, {catchers: tested, redundant: "why"}, {redundant: "why"}})
	if !strings.Contains(got, "\n2 mutations were caught") || !strings.Contains(got, "Another 1 ") {
		t.Errorf("summary of two patches with a test and one without:\n%s", got)
	}
}
