package bodystore

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/tests/support/capture"
)

func TestDamagedPartIsAMiss(t *testing.T) {
	flipped := bytes.Clone(wholePart)
	flipped[PartBytes/2] ^= 1
	for name, damage := range map[string]func(path string) error{
		"changed":   func(path string) error { return os.WriteFile(path, flipped, 0o600) },
		"truncated": func(path string) error { return os.Truncate(path, PartBytes/2) },
		"emptied":   func(path string) error { return os.Truncate(path, 0) },
		"extended":  func(path string) error { return os.Truncate(path, PartBytes+5) },
		"deleted":   os.Remove,
	} {
		for _, when := range []string{"running", "stopped"} {
			t.Run(name+" while "+when, func(t *testing.T) {
				inBubble(t, func(t *testing.T, dir string) {
					s, id, copyID := start(t, dir, MinBytes), NewID("a"), NewID("b")
					n := s.Namespace("", "files")
					put(t, n, id, 0, 1)
					c := n.NewCopy(copyID)
					must(t, c.Put(0, wholePart, false))
					must(t, c.Put(1, nil, true))
					c.Close()
					for _, path := range wantFiles(t, dir, 4) {
						if strings.HasPrefix(filepath.Base(path), "0-") {
							must(t, damage(path))
						}
					}
					if when == "stopped" {
						must(t, s.Close())
						n = start(t, dir, MinBytes).Namespace("", "files")
					}
					b := n.Parts(id)
					wantPart(t, b, 0, nil)
					wantIndexes(t, n, id, 1)
					if c, _ := n.CompleteCopy(copyID); c != nil {
						t.Error("the damaged copy is complete")
					}
					wantFiles(t, dir, 1)
					must(t, b.Put(0, wholePart, false))
					wantPart(t, b, 0, wholePart)
				})
			})
		}
	}
}

func TestDeletedFolderWorksAgain(t *testing.T) {
	for _, deleted := range []string{".", "v1", "v1/files"} {
		for _, readsFirst := range []bool{true, false} {
			inBubble(t, func(t *testing.T, dir string) {
				s, id := start(t, dir, MinBytes), NewID("/")
				n := s.Namespace("", "files")
				put(t, n, id, 0, 1, 2)
				b := n.Parts(id)
				must(t, os.RemoveAll(filepath.Join(dir, deleted)))
				if readsFirst {
					wantPart(t, b, 0, nil)
					wantIndexes(t, n, id)
				}
				must(t, b.Put(3, wholePart, false))
				wantPart(t, b, 1, nil)
				wantPart(t, b, 3, wholePart)
				wantFiles(t, dir, 1)
				if failed := s.Status().FailedWrites; failed > 0 {
					t.Errorf("%d writes failed after %s was deleted", failed, deleted)
				}
			})
		}
	}
}

func TestEvictedPartStaysReadableWhileOpen(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		n, id := start(t, dir, roomFor(1)).Namespace("", "files"), NewID("/")
		put(t, n, id, 0)
		f, _ := n.Parts(id).Open(0)
		put(t, n, id, 1)
		wantIndexes(t, n, id, 1)
		if got, err := io.ReadAll(f); err != nil || !bytes.Equal(got, wholePart) {
			t.Errorf("read %d bytes: %v", len(got), err)
		}
		must(t, f.Close())
	})
}

func TestUnusableFolderRefusesWritesUntilItIsRepaired(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		must(t, os.WriteFile(dir, nil, 0o600))
		var log capture.Buffer
		s := Open(Options{Dir: dir, MaxBytes: MinBytes, Log: slog.New(slog.NewTextHandler(&log, nil))})
		defer func() { must(t, s.Close()) }()
		if s.Status().IsFailing {
			t.Error("a disk that no namespace uses is failing")
		}
		n := s.Namespace("", "files")
		time.Sleep(3 * maintenanceInterval)
		synctest.Wait()
		if status := s.Status(); n.AcceptsWrites() || status.FailedWrites != 4 || !strings.Contains(status.LastFailure, "not a directory") {
			t.Errorf("got %+v", status)
		}
		if lines := log.String(); strings.Count(lines, "\n") != 1 || !strings.Contains(lines, "disk.dir") {
			t.Errorf("want one line with the remedy, got:\n%s", lines)
		}
		must(t, os.Remove(dir))
		time.Sleep(maintenanceInterval)
		synctest.Wait()
		put(t, n, NewID("/"), 0)
	})
}

func TestDiskWithoutSpaceIsReported(t *testing.T) {
	s := newStore(t.Context(), Options{Dir: t.TempDir(), MaxBytes: AutoSize}) // its capacity is 0
	n := s.Namespace("", "files")
	s.probe()
	if status := s.Status(); n.AcceptsWrites() || !status.IsFailing || status.LastFailure != errNoSpace.Error() {
		t.Errorf("got %+v", status)
	}
}
