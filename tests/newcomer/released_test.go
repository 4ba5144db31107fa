package newcomer

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestReleasedGuides follows the guides of the last release with today's binary. A guide starts from the
// release's example API, and from a project that the release has created.
func TestReleasedGuides(t *testing.T) {
	released.OptIn(t)
	prereq.Program(t, "curl", "install the package curl")
	bin, release := filepath.Dir(servicetest.Build(t)), released.Last()
	example := &exampleProject{source: release.Source(t), binary: release.Binary(t), dir: t.TempDir(), bin: t.TempDir()}
	essence := func(_, page string) string {
		g, isTested := guideOf(page)
		if !isTested {
			return ""
		}
		steps := stepsOf(t, g.tested)
		for i := range steps {
			steps[i].wantLine = 0 // it changes with the prose
		}
		return fmt.Sprint(g.needs, steps)
	}
	released.RunFiles(t, root, "docs/*/*.md", essence, func(t *testing.T, file released.File) {
		g, _ := guideOf(servicetest.ReadFile(t, filepath.Join(example.source, file.Name)))
		g.follow(t, file, bin+":"+example.bin, example)
	})
}
