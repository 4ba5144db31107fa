// Package mutation shows that every fence of the protocol is held by a test: it
// leaves out one at a time and demands that a named test turns red.
//
// A fence is a file in fences/. Adding one is adding a file: change a copy of the
// tree so that the fence is gone, or the fault there that it prevents, and write
// the diff under a header like a commit's:
//
//	A fill does not compare the token
//
//	What goes wrong then, and the invariant (I1).
//
//	Caught-by: ./runtime/cache TestPutDuringLoad
//
// Each Caught-by names a package and a test, or a subtest by its path, that must
// fail without the fence; there may be several. Redundant: says why nothing goes wrong
// without it, or which other promise it serves. Quick: yes makes it one of the few that
// run with all tests; ./tests/run mutation runs every one and writes RESULTS.md.
package mutation

import (
	"flag"
	"os"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/prereq"
)

var (
	all   = flag.Bool("all", false, "TestFences: every fence, not only the quick ones")
	only  = flag.String("only", "", "TestFences: the fences whose file name matches this regular expression")
	write = flag.String("write", "", "TestFences: file to write the results to")
)

// TestFences checks every patch, and runs the tests that are to catch those chosen.
func TestFences(t *testing.T) {
	prereq.Program(t, "git", "install the package git")
	tree := tree{root: "../..", scratch: t.TempDir()}
	var chosen []*fence
	for _, f := range readFences(t) {
		if err := tree.prepare(f); err != nil {
			t.Errorf("%s: %v", f.file, err)
		} else if f.chosen() {
			chosen = append(chosen, f)
		}
	}
	if len(chosen) == 0 || flag.NArg() > 0 {
		t.Fatalf("-only %q %q: no fence has that in its file name", *only, flag.Args())
	}
	if err := tree.control(t.Context(), chosen); err != nil {
		t.Fatal(err)
	}
	leaveOutEach(t, tree, chosen)
	if t.Failed() {
		return
	}
	t.Log("\n" + table(chosen))
	if *write == "" {
		return
	}
	if err := os.WriteFile(*write, []byte(summary(chosen)), 0o644); err != nil {
		t.Fatal(err)
	}
}

func (f *fence) chosen() bool {
	if *only != "" {
		return regexp.MustCompile(*only).MatchString(f.file)
	}
	return *all || f.quick
}

// atOnce is how many fences are left out at a time: each builds and runs tests.
const atOnce = 2

func leaveOutEach(t *testing.T, tree tree, fences []*fence) {
	queue := make(chan *fence, len(fences))
	for _, f := range fences {
		queue <- f
	}
	close(queue)
	var workers sync.WaitGroup
	for range atOnce {
		workers.Go(func() {
			for f := range queue {
				began := time.Now()
				err := tree.leaveOut(t.Context(), f)
				f.took = time.Since(began)
				if err != nil {
					t.Errorf("%s: %v", f.file, err)
				} else {
					t.Logf("%s: %.1f s", f.file, f.took.Seconds())
				}
			}
		})
	}
	workers.Wait()
}
