package npm_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

var (
	patternSeed  = flag.Int("pattern-seed", 1, "the seed of the first random regular expression")
	patternCount = flag.Int("patterns", 250, "the number of random regular expressions")
)

// TestRandomPatterns compares both engines on regular expressions that name surrogates.
func TestRandomPatterns(t *testing.T) {
	const batch = 50 // keeps each call well within a loader's limits
	node, base := prereq.Node(t), startOrigin(t)
	generator := readFile(t, "testdata/regexp.js")
	for done := 0; done < *patternCount; done += batch {
		script := fmt.Appendf(nil, "%s\nexport const load = () => runCases(%d, %d)", generator, *patternSeed+done, min(batch, *patternCount-done))
		ours := decodeCases(t, load(t, openLoader(t, script, base), "k"))
		for name, expected := range decodeCases(t, runInNode(t, node, script, base)) {
			var got, want []string
			if json.Unmarshal(ours[name], &got) != nil || json.Unmarshal(expected, &want) != nil {
				t.Fatalf("%s: the results are not lists:\ncocache: %s\nNode.js: %s", name, ours[name], expected)
			}
			// Only the first difference is shown. The marker at the end covers lists of unequal length.
			got, want = append(got, "end"), append(want, "end")
			for i := range min(len(got), len(want)) {
				if got[i] != want[i] {
					t.Errorf("%s\ncocache: %s\nNode.js: %s", name, got[i], want[i])
					break
				}
			}
		}
	}
}
