package released

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
)

// useCacheDir moves the user's cache directory to dir, or below it on macOS.
func useCacheDir(t *testing.T, dir string) {
	t.Setenv("XDG_CACHE_HOME", dir)
	t.Setenv("HOME", dir)
}

func writeEntry(t *testing.T, path, content string) {
	if err := os.CopyFS(path, fstest.MapFS{"file": {Data: []byte(content)}}); err != nil {
		t.Error(err)
	}
}

func wantEntry(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(filepath.Join(path, "file")); string(got) != want {
		t.Errorf("entry = %q, %v, want %q", got, err, want)
	}
}

func TestEntryIsCreatedOncePerCommit(t *testing.T) {
	useCacheDir(t, t.TempDir())
	var created atomic.Int64
	var group sync.WaitGroup
	other := Release{"1.0.0", "other"}
	for _, r := range []Release{other, Last(), other, Last(), other, Last()} {
		group.Go(func() {
			wantEntry(t, r.cached(t, "entry", func(path string) {
				created.Add(1)
				writeEntry(t, path, r.commit)
			}), r.commit)
		})
	}
	group.Wait()
	if n := created.Load(); n != 2 {
		t.Errorf("the entries of two commits were created %d times", n)
	}
}

func TestAnotherProcessFinishesFirst(t *testing.T) {
	useCacheDir(t, t.TempDir())
	final := filepath.Join(filepath.Dir(Last().cached(t, "sibling", func(path string) { writeEntry(t, path, "") })), "entry")
	wantEntry(t, Last().cached(t, "entry", func(path string) {
		writeEntry(t, path, "ours")
		if exists(final) {
			t.Error("the entry is visible before it is complete")
		}
		writeEntry(t, final, "theirs")
	}), "theirs")
}

func TestUnusableCacheDirectory(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	useCacheDir(t, file)
	wantEntry(t, Last().cached(t, "entry", func(path string) { writeEntry(t, path, "content") }), "content")
}
