package libraries

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// newProject creates a project from a template, with the working tree's SDK, and returns its directory.
func (s suite) newProject(t *testing.T, template string) string {
	parent := t.TempDir()
	servicetest.Shell{Dir: parent}.Run(t, s.binary, "loader", "new", "library", "--template", template)
	return filepath.Join(parent, "library")
}

func copyFile(t *testing.T, from, dir, name string) {
	t.Helper()
	servicetest.WriteFile(t, dir, name, servicetest.ReadFile(t, from))
}

// native returns a reference that runs an executable for each key, and takes its output as the value.
func (s suite) native(executable string) func(string) outcome {
	return func(key string) outcome {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		var stderr strings.Builder
		cmd := exec.CommandContext(ctx, executable, s.origin, key)
		cmd.Env = []string{"TZ=UTC"} // a loader has neither the machine's environment nor its time zone
		cmd.Stderr = &stderr
		value, err := cmd.Output()
		if err != nil {
			return outcome{err: fmt.Errorf("%w: %s", err, &stderr)}
		}
		return outcome{value: string(value)}
	}
}
