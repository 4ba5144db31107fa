package files_test

// This file has the restarts and the disk faults of TestSeededHistory.

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"time"
)

// smallestDisk is the least that disk.max-bytes accepts.
const smallestDisk = 16 * mebibyte

// partName matches the files that an instance has finished writing.
var partName = regexp.MustCompile(`^[0-9]+-[0-9a-f]{8}`)

// eachOfSomeParts applies a fault to about half of the parts. The instance may delete a part first, so a fault may fail.
func (h *history) eachOfSomeParts(m *member, fault func(path string, info os.FileInfo, dice *rand.Rand)) {
	dice := rand.New(rand.NewPCG(h.dice.Uint64(), 0)) // the number of parts must not change the later steps
	paths, _ := filesOnDisk(m.Instance)
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Size() > 0 && partName.MatchString(info.Name()) && dice.IntN(2) == 0 {
			fault(path, info, dice)
		}
	}
}

func flipByte(path string, info os.FileInfo, dice *rand.Rand) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }()
	b, offset := make([]byte, 1), dice.Int64N(info.Size())
	if _, err := file.ReadAt(b, offset); err == nil {
		_, _ = file.WriteAt([]byte{b[0] + 1}, offset)
	}
}

// damage causes a disk fault on a running instance.
func (h *history) damage(m *member) {
	// The kernel sends a part from the file's own pages, so a write to the file also changes bytes that wait in a
	// socket. No server that uses sendfile can notice that. Such faults therefore wait for the instance's clients,
	// and for the next tick of the file system's clock.
	awaitClients := func() {
		m.reads.Wait()
		time.Sleep(20 * time.Millisecond)
	}
	m.disruptions.Add(1)
	format := filepath.Join(diskFolder(m.Instance), "v1")
	switch n := h.dice.IntN(16); {
	case n < 4:
		h.note("%s loses parts", m.Name)
		h.eachOfSomeParts(m, func(path string, _ os.FileInfo, _ *rand.Rand) { _ = os.Remove(path) })
	case n < 7:
		h.note("%s has parts truncated to nothing", m.Name)
		h.eachOfSomeParts(m, func(path string, _ os.FileInfo, _ *rand.Rand) { _ = os.Truncate(path, 0) })
	case n < 9:
		awaitClients()
		h.note("%s has parts shortened", m.Name)
		h.eachOfSomeParts(m, func(path string, info os.FileInfo, dice *rand.Rand) { _ = os.Truncate(path, dice.Int64N(info.Size())) })
	case n < 12:
		awaitClients()
		h.note("%s has bytes flipped", m.Name)
		h.eachOfSomeParts(m, flipByte)
	case n < 15:
		h.note("%s has its folder emptied", m.Name)
		entries, _ := os.ReadDir(diskFolder(m.Instance))
		for _, entry := range entries {
			_ = os.RemoveAll(filepath.Join(diskFolder(m.Instance), entry.Name())) // it fails if the instance adds a file
		}
	default:
		// A file in the place of the folder also stops root, whom permissions would not.
		h.note("%s cannot write until its restart", m.Name)
		_ = os.RemoveAll(format)
		_ = os.WriteFile(format, nil, 0o400) // it fails if the instance was faster
	}
}

// restart stops or kills an instance. Its disk may be damaged meanwhile, or become smaller than a file.
func (h *history) restart(m *member) {
	m.disruptions.Add(1)
	if h.oneIn(2) {
		h.note("%s is killed", m.Name)
		m.Kill()
	} else {
		h.note("%s stops", m.Name)
		m.h2c.CloseIdleConnections()
		m.Stop()
	}
	m.reads.Wait()
	if h.oneIn(3) {
		h.note("%s has bytes flipped, in files that keep their times", m.Name)
		h.eachOfSomeParts(m, func(path string, info os.FileInfo, dice *rand.Rand) {
			flipByte(path, info, dice)
			check(h.T, os.Chtimes(path, time.Time{}, info.ModTime()))
		})
	}
	s := usual
	if h.oneIn(3) {
		s.diskBytes = smallestDisk
	}
	h.start(m, s)
}

// start makes the disk writable again, and starts the instance.
func (h *history) start(m *member, s settings) {
	format := filepath.Join(diskFolder(m.Instance), "v1")
	if info, err := os.Stat(format); err == nil && !info.IsDir() {
		check(h.T, os.Remove(format))
	}
	m.Configure(h, s.String())
	m.Start(h)
	h.note("%s has started with a disk of %d MiB", m.Name, s.diskBytes/mebibyte)
}
