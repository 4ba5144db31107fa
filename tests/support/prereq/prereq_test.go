package prereq_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

// The test runs itself in a child process to observe the skip and the failure.
func TestMissingProgram(t *testing.T) {
	if os.Getenv("PREREQ_TEST_CHILD") != "" {
		prereq.Program(t, "no-such-program", "install it")
		return
	}
	log := filepath.Join(t.TempDir(), "skips")
	for strict, want := range map[string]string{"": "--- SKIP", "1": "--- FAIL"} {
		child := exec.Command(os.Args[0], "-test.v", "-test.run=^TestMissingProgram$")
		child.Env = append(os.Environ(), "PREREQ_TEST_CHILD=1", "COCACHE_TEST_SKIPLOG="+log, "COCACHE_TEST_STRICT="+strict)
		if out, err := child.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("COCACHE_TEST_STRICT=%q: want %s, got %v\n%s", strict, want, err, out)
		}
	}
	if got, err := os.ReadFile(log); string(got) != "no-such-program: install it\n" {
		t.Errorf("skip log = %q, %v", got, err)
	}
}
