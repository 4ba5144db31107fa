package newcomer

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestReleasedGuides follows the guides of the last three releases with today's binary. A guide starts from its
// release's example API, and from a project that its release has created.
func TestReleasedGuides(t *testing.T) {
	released.OptIn(t)
	prereq.Program(t, "curl", "install the package curl")
	plainBin, compatBin := filepath.Dir(servicetest.Build(t)), filepath.Dir(servicetest.Build(t, released.CompatFlag))
	examples := map[released.Release]*exampleProject{}
	for _, release := range released.LastThree() {
		examples[release] = &exampleProject{source: release.Source(t), binary: release.Binary(t), dir: t.TempDir(), bin: t.TempDir()}
	}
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
		example := examples[file.Release]
		g, _ := guideOf(servicetest.ReadFile(t, filepath.Join(example.source, file.Name)))
		bin := plainBin
		if file.NeedsCompat() {
			bin = compatBin
		}
		g.follow(t, file, bin+":"+example.bin, example)
	})
}
