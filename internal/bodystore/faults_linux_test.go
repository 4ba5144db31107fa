package bodystore

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

// whileFull makes writes fail halfway through a part. The limit applies to the whole process.
func whileFull(t *testing.T, _ string, run func()) {
	var usual unix.Rlimit
	must(t, unix.Getrlimit(unix.RLIMIT_FSIZE, &usual))
	must(t, unix.Setrlimit(unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: PartBytes / 2, Max: usual.Max}))
	defer func() { must(t, unix.Setrlimit(unix.RLIMIT_FSIZE, &usual)) }()
	run()
}

func whileReadOnly(t *testing.T, dir string, run func()) {
	chmod := func(mode fs.FileMode) {
		must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { return os.Chmod(path, mode) }))
	}
	chmod(0o555)
	defer chmod(0o700)
	if os.Geteuid() == 0 { // root ignores modes, so this thread uses the files as nobody
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		must(t, unix.Setfsuid(65534))
		defer func() { must(t, unix.Setfsuid(0)) }()
	}
	run()
}

func TestRefusedWriteSuspendsOnlyWrites(t *testing.T) {
	for name, while := range map[string]func(*testing.T, string, func()){"full": whileFull, "read-only": whileReadOnly} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, dir string) {
				s, id := start(t, dir, MinBytes), NewID("/")
				n := s.Namespace("", "files")
				put(t, n, id, 0)
				b := n.Parts(id)
				while(t, dir, func() {
					if b.Put(1, wholePart, false) == nil || b.Has(1) || n.AcceptsWrites() {
						t.Error("the write was accepted")
					}
					wantPart(t, b, 0, wholePart)
				})
				wantFiles(t, dir, 1)
				if status := s.Status(); !status.IsFailing || status.FailedWrites != 1 || status.LastFailure == "" {
					t.Errorf("got %+v", status)
				}
				time.Sleep(maintenanceInterval)
				synctest.Wait()
				must(t, b.Put(1, wholePart, false))
				wantFiles(t, dir, 2)
			})
		})
	}
}

func TestRemovalFailsUntilTheFilesAreGone(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		s, all := start(t, dir, MinBytes), func(string) bool { return true }
		put(t, s.Namespace("shop", "files"), NewID("/"), 0, 1)
		whileReadOnly(t, dir, func() {
			for range 2 {
				if _, err := s.Remove(all); err == nil {
					t.Error("the removal succeeded on a read-only disk")
				}
			}
		})
		if removed, err := s.Remove(all); removed != 1 || err != nil {
			t.Fatal(removed, err)
		}
		wantFiles(t, dir, 0)
	})
}
