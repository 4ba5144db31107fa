package install_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/cocache/cocache/tests/support/servicetest"
)

type workflow struct {
	Permissions map[string]string
	Jobs        map[string]struct {
		If          string
		Needs       []string
		Permissions map[string]string
		Steps       []step
	}
}

type step struct {
	Run, Uses string
	Env       map[string]string
	With      struct{ Name, Path string }
}

func readWorkflow(t *testing.T) (w workflow) {
	if err := yaml.Unmarshal([]byte(servicetest.ReadFile(t, "../../../.github/workflows/release.yaml")), &w); err != nil {
		t.Fatal(err)
	}
	return w
}

// findStep returns the index of the only step whose command or action contains a text.
func findStep(t *testing.T, steps []step, text string) int {
	t.Helper()
	var found []int
	for i, s := range steps {
		if strings.Contains(s.Run+s.Uses, text) {
			found = append(found, i)
		}
	}
	if len(found) != 1 {
		t.Fatalf("%d steps contain %q, want one", len(found), text)
	}
	return found[0]
}

func TestWorkflowTestsBeforeItPublishes(t *testing.T) {
	w := readWorkflow(t)
	if !maps.Equal(w.Permissions, map[string]string{"contents": "read"}) {
		t.Errorf("the workflow has the permissions %v, want only contents: read", w.Permissions)
	}
	for name, job := range w.Jobs {
		if name != "publish" && (job.Permissions != nil || !slices.Contains(w.Jobs["publish"].Needs, name)) {
			t.Errorf("the job %s must have no permissions of its own, and publish must wait for it", name)
		}
	}
	if condition := w.Jobs["publish"].If; condition != "github.event_name == 'push'" {
		t.Errorf("the job publish has the condition %q, so a run by hand could publish", condition)
	}
	for _, command := range []string{".ci/run", ".ci/run release"} {
		if !slices.ContainsFunc(w.Jobs["test"].Steps, func(s step) bool { return s.Run == command }) {
			t.Errorf("the job test does not run %q", command)
		}
	}
}

func TestWorkflowPublishesWhatItHasTested(t *testing.T) {
	jobs := readWorkflow(t).Jobs
	steps, publishing := jobs["packages"].Steps, jobs["publish"].Steps
	artifact := steps[findStep(t, steps, "actions/upload-artifact@")].With
	if got := publishing[findStep(t, publishing, "actions/download-artifact@")].With; got != artifact {
		t.Errorf("the job publish downloads %+v, want %+v", got, artifact)
	}
	files := ` -dist "$PWD/` + artifact.Path + `"`
	previous := -1
	for _, text := range []string{
		"go env GOVERSION", "/govulncheck@v", ".ci/packages " + artifact.Path, "actions/upload-artifact@", "./tests/release/install -run TestRelease" + files, ".ci/run guest" + files,
	} {
		index := findStep(t, steps, text)
		if index < previous {
			t.Errorf("the step with %q comes too early", text)
		}
		previous = index
	}
}
