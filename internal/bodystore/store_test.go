package bodystore

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start returns a store whose listing is complete. It needs a synctest bubble.
func start(t *testing.T, dir string, maxBytes int64) *Store {
	s := Open(Options{Dir: dir, MaxBytes: maxBytes})
	t.Cleanup(func() { must(t, s.Close()) })
	synctest.Wait()
	return s
}

func content(seed byte, size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data)
	return data
}

// read returns nil for a missing part.
func read(t testing.TB, b *Body, index int64) []byte {
	t.Helper()
	f, size := b.Open(index)
	if f == nil {
		return nil
	}
	data, err := io.ReadAll(f)
	must(t, err)
	must(t, f.Close())
	if int64(len(data)) != size {
		t.Fatalf("part %d has %d bytes, but Open reported %d", index, len(data), size)
	}
	return data
}

func wantPart(t testing.TB, b *Body, index int64, want []byte) {
	t.Helper()
	if got := read(t, b, index); !bytes.Equal(got, want) || (got == nil) != (want == nil) {
		t.Fatalf("part %d has %d bytes that differ from the expected %d", index, len(got), len(want))
	}
}

func filesIn(t testing.TB, dir string) (paths []string) {
	t.Helper()
	must(t, ignoreMissing(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			paths = append(paths, path)
		}
		return err
	})))
	return paths
}

func wantFiles(t testing.TB, dir string, want int) []string {
	t.Helper()
	paths := filesIn(t, dir)
	if len(paths) != want {
		t.Fatalf("got the files %q, want %d", paths, want)
	}
	return paths
}

func TestBodiesSurviveARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, data := filepath.Join(t.TempDir(), "bodies"), content(1, PartBytes)
		resumable, copied := NewID("a"), NewID("b")
		s := start(t, dir, MinBytes)
		n := s.Namespace("shop", "files")
		b, c := n.Parts(resumable), n.NewCopy(copied)
		if _, err := os.Stat(dir); err == nil {
			t.Fatal("the folder exists before the first write")
		}
		must(t, b.Put(7, data, false))
		must(t, c.Put(0, data, false))
		must(t, c.Put(1, nil, true))
		b.Close()
		c.Close()
		before := s.Status().Bytes
		must(t, s.Close())
		for _, path := range wantFiles(t, dir, 3) {
			if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
				t.Errorf("%s: %v, %v", path, info, err)
			}
		}

		s = newStore(t.Context(), Options{Dir: dir, MaxBytes: MinBytes}) // without the listing in the background
		must(t, s.attach(nil, false))
		n = s.Namespace("shop", "files")
		b = n.Parts(resumable)
		if !b.Has(7) || b.Has(0) {
			t.Fatal("the index differs after the restart")
		}
		wantPart(t, b, 7, data)
		c, length := n.CompleteCopy(copied)
		wantPart(t, c, 0, data)
		if got := s.Status().TenantBytes["shop"]; length != PartBytes || got != before {
			t.Errorf("length %d and %d bytes, want %d and %d", length, got, PartBytes, before)
		}
		must(t, s.Close())
	})
}

// put stores whole parts of a resumable body, and closes it.
func put(t testing.TB, n *Namespace, id string, indexes ...int64) {
	t.Helper()
	b := n.Parts(id)
	defer b.Close()
	for _, index := range indexes {
		must(t, b.Put(index, wholePart, false))
	}
}

var wholePart = content(0, PartBytes)

func upTo(n int64) (indexes []int64) {
	for i := range n {
		indexes = append(indexes, i)
	}
	return indexes
}

func wantIndexes(t testing.TB, n *Namespace, id string, want ...int64) {
	t.Helper()
	b := n.Parts(id)
	defer b.Close()
	if got := slices.DeleteFunc(upTo(32), func(i int64) bool { return !b.Has(i) }); !slices.Equal(got, want) {
		t.Fatalf("got the parts %v, want %v", got, want)
	}
}

// roomFor returns a capacity for that many parts, and a few folders.
func roomFor(parts int64) int64 { return parts*PartBytes + PartBytes/2 }

func inBubble(t *testing.T, test func(t *testing.T, dir string)) {
	synctest.Test(t, func(t *testing.T) { test(t, filepath.Join(t.TempDir(), "bodies")) })
}

// Every later release must open testdata/layout. Its checksums are the check values of CRC-32C for "123456789", and of RFC 3720 for 32 zeros.
func TestLayoutV1(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		must(t, os.CopyFS(dir, os.DirFS("testdata/layout")))
		s := start(t, dir, MinBytes)
		n := s.Namespace("", "files")
		const random = "-00112233445566778899aabbccddeeff"
		wantPart(t, n.Parts("ba7816bf8f01cfea"+random), 12, []byte("123456789"))
		c, length := n.CompleteCopy("e3b0c44298fc1c14" + random)
		wantPart(t, c, 0, make([]byte, 32))
		if length != 32 || !strings.HasPrefix(NewID("abc"), "ba7816bf8f01cfea-") {
			t.Errorf("length %d, ID %s", length, NewID("abc"))
		}
	})
}

func TestLargestTenantLosesItsLeastRecentlyUsedParts(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		s := start(t, dir, roomFor(8))
		small, large, sibling := s.Namespace("small", "a"), s.Namespace("large", "b"), s.Namespace("large", "c")
		id := NewID("/")
		put(t, small, id, 0, 1) // the oldest of all
		put(t, sibling, id, 0)
		time.Sleep(time.Second)
		put(t, large, id, upTo(5)...)
		b := large.Parts(id)
		wantPart(t, b, 0, wholePart)

		put(t, large, id, 5, 6)
		wantIndexes(t, small, id, 0, 1)
		wantIndexes(t, sibling, id)
		wantIndexes(t, large, id, 0, 2, 3, 4, 5, 6)

		put(t, small, id, upTo(12)[2:]...)
		if bytes := s.Status().TenantBytes; bytes["large"]/PartBytes < 3 || bytes["small"]/PartBytes < 4 {
			t.Errorf("the shares are %v, want about half each", bytes)
		}
		wantFiles(t, dir, 8)
	})
}

func TestTinyBodiesCountAsTheirFilesAndFolders(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		n := start(t, dir, 20*minCost).Namespace("", "files")
		for i := range 30 {
			b := n.Parts(NewID(strconv.Itoa(i)))
			must(t, b.Put(0, []byte("x"), false))
			b.Close()
		}
		wantFiles(t, dir, 10)
		if folders, err := os.ReadDir(filepath.Join(dir, "v1", "files")); len(folders) != 10 {
			t.Errorf("%d folders remain: %v", len(folders), err)
		}
	})
}

func TestTenantWithTheMostBodiesLosesOneAtTheLimit(t *testing.T) {
	s := newStore(t.Context(), Options{})
	s.capacity.Store(1 << 50)
	many, large := s.Namespace("many", "a"), s.Namespace("large", "b")
	add := func(n *Namespace, body, index int) {
		b, _ := n.body(fmt.Sprintf("%016x-%032x", body, 0))
		p := &part{index: uint32(index), size: 1}
		b.add(p)
		p.markUsed(time.Now())
	}
	for i := range MaxBodies - 1 {
		add(many, i, 0)
	}
	add(large, 0, 0)
	large.charge(1<<40, 0)
	if _, fits := s.victim(large, usage{minCost, 0}); !fits {
		t.Error("another part of a known body does not fit")
	}
	if victim, _ := s.victim(large, usage{2 * minCost, 1}); victim == nil || victim.body.namespace != many {
		t.Errorf("the victim is %+v", victim)
	}
}

func TestOpenCopyIsNotEvicted(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		s := start(t, dir, roomFor(4))
		n, other, id := s.Namespace("a", "a"), s.Namespace("b", "b"), NewID("/")
		put(t, other, id, 0)
		c := n.NewCopy(id)
		for i := range int64(3) {
			must(t, c.Put(i, wholePart, false))
		}
		if err := c.Put(3, wholePart, true); !errors.Is(err, errNoRoom) || !n.AcceptsWrites() {
			t.Fatalf("got %v, want a failure of only this write", err)
		}
		wantIndexes(t, other, id, 0)
		if c.Put(4, nil, true) == nil {
			t.Error("the copy has accepted a gap")
		}
		must(t, c.Put(3, nil, true))
		c.Close()
		put(t, other, id, 1) // one evicted part makes the others useless
		wantFiles(t, dir, 2)
	})
}

func TestOpenCopiesKeepOnlyHalfOfTheDiskFromOtherTenants(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		s, id := start(t, dir, roomFor(8)), NewID("/")
		for range 4 {
			c := s.Namespace("a", "a").NewCopy(id)
			defer c.Close()
			must(t, errors.Join(c.Put(0, wholePart, false), c.Put(1, wholePart, false)))
		}
		other := s.Namespace("b", "b")
		put(t, other, id, upTo(6)...)
		wantIndexes(t, other, id, 2, 3, 4, 5)
		wantFiles(t, dir, 8)
	})
}

func TestIncompleteCopiesAreDeleted(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		s := start(t, dir, MinBytes)
		n, id := s.Namespace("", "files"), NewID("/")
		closed, crashed := n.NewCopy(id), n.NewCopy(id)
		must(t, closed.Put(0, wholePart, false))
		must(t, crashed.Put(0, wholePart, false))
		if c, _ := n.CompleteCopy(id); c != nil {
			t.Fatal("a copy without its last part is complete")
		}
		closed.Close()
		wantFiles(t, dir, 1)
		_, err := s.writeTemporary(wholePart)
		must(t, errors.Join(err, s.Close()))
		wantFiles(t, dir, 2)
		start(t, dir, MinBytes)
		if left, err := os.ReadDir(filepath.Join(dir, "v1")); len(left) > 0 || err != nil {
			t.Errorf("%v remain after a crash: %v", left, err)
		}
	})
}

func TestNewIDReplacesOlderOnesAfterTheirLastHandle(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		n := start(t, dir, MinBytes).Namespace("", "files")
		oldID, newID := NewID("/"), NewID("/")
		old := n.Parts(oldID)
		put(t, n, newID, 0)
		must(t, old.Put(0, wholePart, false)) // a late download must not replace its successor
		wantPart(t, old, 0, wholePart)
		old.Close()
		wantIndexes(t, n, oldID)
		wantIndexes(t, n, newID, 0)
		wantFiles(t, dir, 1)
	})
}

func TestUnusedPartsExpire(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		s := start(t, dir, MinBytes)
		n, used, unused := s.Namespace("", "files"), NewID("a"), NewID("b")
		put(t, n, used, 0)
		put(t, n, unused, 0)
		wait := func(d time.Duration) { // stopped, or the test would run thousands of maintenances
			must(t, s.Close())
			time.Sleep(d)
			s = start(t, dir, MinBytes)
			n = s.Namespace("", "files")
		}
		for _, path := range wantFiles(t, dir, 2) { // the kernel's clock is not the bubble's
			must(t, os.Chtimes(filepath.Dir(path), time.Now(), time.Now()))
		}
		wait(MaxIdle - 2*time.Minute)
		wantPart(t, n.Parts(used), 0, wholePart)
		wantFiles(t, dir, 2)
		time.Sleep(3 * time.Minute)
		synctest.Wait()
		wantFiles(t, dir, 1)
		wait(MaxIdle - time.Hour)
		wantFiles(t, dir, 1)
		wait(time.Hour)
		wantFiles(t, dir, 0)
	})
}

func TestSmallerCapacityAfterARestartKeepsTheRecentlyUsed(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		s, ids := start(t, dir, MinBytes), []string{NewID("a"), NewID("b"), NewID("c")}
		for i, id := range ids {
			put(t, s.Namespace("", "files"), id, 0)
			must(t, os.Chtimes(filepath.Join(dir, "v1", "files", id), time.Time{}, time.Now().Add(-time.Duration((i+2)%3)*time.Hour)))
		}
		must(t, s.Close())
		s = start(t, dir, roomFor(1))
		wantIndexes(t, s.Namespace("", "files"), ids[1], 0)
		wantFiles(t, dir, 1)
		must(t, s.Close())
		if start(t, dir, 0).Namespace("", "files") != nil {
			t.Error("a store without capacity has namespaces")
		}
		wantFiles(t, dir, 0)
	})
}

func TestCapacity(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct{ maxBytes, available, want int64 }{
		{AutoSize, 2 * gib, gib / 2},
		{AutoSize, 100 * gib, 10 * gib},
		{AutoSize, 63 << 20, 0},
		{AutoSize, -1, 0},
		{50 * gib, 100 * gib, 50 * gib},
		{500 * gib, 100 * gib, 95 * gib},
		{gib, 1 << 20, 0},
		{gib, -1, gib},
		{0, gib, 0},
	} {
		if got := capacityFor(c.maxBytes, c.available); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestSecondProcessTakesASibling(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		first, second, id := start(t, dir, MinBytes), start(t, dir, MinBytes), NewID("/")
		put(t, first.Namespace("", "files"), id, 0)
		put(t, second.Namespace("", "files"), id, 1, 2)
		time.Sleep(2*maxRootIdle + time.Second)
		wantFiles(t, filepath.Join(dir, "v1-2"), 2)
		must(t, second.Close())
		time.Sleep(maxRootIdle - 2*time.Minute)
		wantFiles(t, filepath.Join(dir, "v1-2"), 2)
		time.Sleep(maxRootIdle + 2*time.Minute)
		synctest.Wait()
		wantFiles(t, filepath.Join(dir, "v1-2"), 0)
		wantFiles(t, filepath.Join(dir, "v1"), 1)
	})
}

func TestOtherFilesAreNeverDeleted(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		id := NewID("/")
		foreign := []string{"notes.txt", "v1/draft.tmp-part", "v1/files/0-00000000", "v1/files/album/0-00000000", "v1/files/" + id + "/00-00000000",
			"v1/files/" + id + "/5-00000000/inner", "v2/files/" + id + "/0-00000000"}
		for _, name := range foreign {
			must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
			must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		}
		must(t, os.Mkdir(filepath.Join(dir, "v1", "empty"), 0o700))
		must(t, os.Symlink(filepath.Join(dir, "v2", "files"), filepath.Join(dir, "v1", "link")))
		s := start(t, dir, MinBytes)
		put(t, s.Namespace("", "files"), id, 0)
		_, err := s.Remove(func(string) bool { return true })
		must(t, err)
		wantFiles(t, dir, len(foreign)+1)
		_, err = os.Stat(filepath.Join(dir, "v1", "empty"))
		must(t, err)
	})
}

func TestRemovalFencesRunningDownloads(t *testing.T) {
	for name, remove := range map[string]func(*Store) error{
		"purge":   func(s *Store) error { _, err := s.Purge("files", time.Now()); return err },
		"removal": func(s *Store) error { _, err := s.Remove(func(string) bool { return true }); return err },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, dir string) {
				s := start(t, dir, MinBytes)
				n := s.Namespace("shop", "files")
				running, waiting := n.Parts(NewID("a")), n.NewCopy(NewID("b"))
				must(t, running.Put(0, wholePart, false))
				written, err := s.writeTemporary(wholePart) // the first half of a Put
				must(t, errors.Join(err, remove(s)))

				if _, err := running.commit(written, &part{index: 1}); err == nil {
					t.Error("a write that began before the removal was stored")
				}
				if running.Has(0) || running.Put(2, wholePart, false) == nil || waiting.Put(0, nil, true) == nil {
					t.Error("the handles still work")
				}
				if left, err := os.ReadDir(filepath.Join(dir, "v1")); len(left) > 0 || err != nil || s.Status().Bytes != 0 {
					t.Errorf("%v and %d bytes remain: %v", left, s.Status().Bytes, err)
				}
				if err := n.Parts(NewID("c")).Put(0, nil, false); (err == nil) != (name == "purge") || n.AcceptsWrites() != (err == nil) {
					t.Errorf("a new body got %v", err)
				}
				put(t, s.Namespace("shop", "files"), NewID("d"), 0)
			})
		})
	}
}

func TestPurgeSparesLaterBodiesAfterARestart(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		s, before, after := start(t, dir, MinBytes), NewID("a"), NewID("b")
		put(t, s.Namespace("", "files"), before, 0)
		purged := time.Now()
		time.Sleep(time.Millisecond)
		put(t, s.Namespace("", "files"), after, 0)
		must(t, s.Close())
		s = start(t, dir, MinBytes)
		if found, err := s.Purge("files", purged); !found || err != nil {
			t.Fatal(found, err)
		}
		wantIndexes(t, s.Namespace("", "files"), after, 0)
		wantFiles(t, dir, 1)
	})
}

func FuzzNames(f *testing.F) {
	for _, name := range []string{"0-00000000", "12-e3069283.last", "+1-00000000", "4294967296-00000000", "1-E3069283", NewID(""), NewID("") + "." + randomHex(), "../x"} {
		f.Add(name)
	}
	partName := regexp.MustCompile(`^(0|[1-9][0-9]{0,9})-[0-9a-f]{8}(\.last)?$`)
	folderName := regexp.MustCompile(`^[0-9a-f]{16}-[0-9a-f]{32}(\.[0-9a-f]{32})?$`)
	f.Fuzz(func(t *testing.T, name string) {
		isPart := false
		if m := partName.FindStringSubmatch(name); m != nil {
			index, _ := strconv.ParseInt(m[1], 10, 64)
			isPart = index < 1<<32
		}
		if got := parsePart(name); (got != nil) != isPart {
			t.Errorf("parsePart(%q) = %+v", name, got)
		}
		isFolder := folderName.MatchString(name)
		if isBodyFolder(name) != isFolder || ValidID(name) != (isFolder && !strings.Contains(name, ".")) {
			t.Errorf("%q: folder %v, ID %v", name, isBodyFolder(name), ValidID(name))
		}
	})
}
