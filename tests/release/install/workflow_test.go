package install_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestWorkflowTestsBeforeItPublishes(t *testing.T) {
	var workflow struct {
		Permissions map[string]string
		Jobs        map[string]struct {
			Needs       string
			Permissions map[string]string
			Steps       []struct{ Run string }
		}
	}
	if err := yaml.Unmarshal([]byte(servicetest.ReadFile(t, "../../../.github/workflows/release.yaml")), &workflow); err != nil {
		t.Fatal(err)
	}
	for name, job := range workflow.Jobs {
		if name != "test" && job.Needs != "test" {
			t.Errorf("the job %s does not wait for the tests", name)
		}
	}
	publishing := workflow.Jobs["publish"].Steps
	firstCommand := slices.IndexFunc(publishing, func(step struct{ Run string }) bool { return step.Run != "" })
	if firstCommand < 0 || !strings.Contains(publishing[firstCommand].Run, "/govulncheck@v") {
		t.Error("the job publish does not begin with a pinned version of govulncheck")
	}
	test := workflow.Jobs["test"]
	for _, command := range []string{".ci/run", ".ci/run release"} {
		if !slices.Contains(test.Steps, struct{ Run string }{command}) {
			t.Errorf("the job test does not run %q", command)
		}
	}
	if test.Permissions != nil || len(workflow.Permissions) != 1 || workflow.Permissions["contents"] != "read" {
		t.Errorf("the tests have the permissions %v and %v, want only contents: read", workflow.Permissions, test.Permissions)
	}
}
