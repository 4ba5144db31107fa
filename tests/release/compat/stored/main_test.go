// Package stored_test proves that the stored data of every release opens whole.
//
// Each release has a fixture in testdata, which its own binary has recorded. A fixture restores the release's Redis
// keys and files, starts instances on them, and has the answers that the release gave. Fixtures never change.
package stored_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestMain(m *testing.M) {
	prereq.Suite("compat")
	m.Run()
}

func fixturePath(version string) string { return filepath.Join("testdata", version+".jsonl") }

// TestFixtures plays every scenario of every release with today's binary.
func TestFixtures(t *testing.T) {
	binary := servicetest.Build(t)
	paths, err := filepath.Glob(fixturePath("*"))
	if last := fixturePath(released.Last().String()); err != nil || !slices.Contains(paths, last) {
		t.Fatalf("%s is missing (%v); record it with: ./tests/run record", last, err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".jsonl"), func(t *testing.T) {
			t.Parallel()
			for name, steps := range readFixture(t, path) {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					newPlayer(t, binary, "today").play(steps)
				})
			}
		})
	}
}
