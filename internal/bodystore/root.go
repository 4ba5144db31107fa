package bodystore

// This file has the folder that the process has locked, and the files that are written into it.

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/wait"
)

const (
	// MaxProcesses is how many processes can use one Options.Dir at a time.
	MaxProcesses = 16
	// maxRootIdle is how long a stopped process has to return, before a running one deletes its files.
	maxRootIdle = time.Hour
	// writeBytes is the size of one write. Linux backs a larger one with larger blocks of memory, which took longer to get.
	writeBytes = 256 << 10
)

var errLocked = errors.New("another process uses the folder")

// root is a locked folder.
type root struct {
	*os.Root
	lock *os.File
}

func openRoot(path string) (*root, error) {
	dir, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	lock, err := dir.Open(".")
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	r := &root{dir, lock}
	if !tryLock(lock) {
		return nil, errors.Join(errLocked, r.close())
	}
	return r, nil
}

func (r *root) close() error { return errors.Join(r.Close(), r.lock.Close()) }

// isInPlace reports whether the folder has been neither deleted nor moved.
func (r *root) isInPlace() bool {
	opened, err := r.lock.Stat()
	if err != nil { // it was closed
		return false
	}
	named, err := os.Stat(r.Name())
	return os.SameFile(opened, named) || ignoreMissing(err) != nil // another error is no reason to forget the parts
}

// list returns the entries of a folder. A missing one, or a missing root, has none.
func (r *root) list(path string) ([]fs.DirEntry, error) {
	if r == nil {
		return nil, nil
	}
	entries, err := fs.ReadDir(r.FS(), path)
	return entries, ignoreMissing(err)
}

// attach replaces old, which may be nil, by the first folder that no other process has locked.
func (s *Store) attach(old *root, create bool) error {
	s.files.Lock()
	defer s.files.Unlock()
	if s.root.Load() != old || s.ctx.Err() != nil {
		return s.ctx.Err()
	}
	_ = s.detach() // it has nothing to flush
	for n := 1; n <= MaxProcesses; n++ {
		path := filepath.Join(s.opts.Dir, rootName(n))
		if create {
			if err := os.MkdirAll(path, 0o700); err != nil {
				return err
			}
		}
		r, err := openRoot(path)
		if errors.Is(err, errLocked) {
			continue
		} else if err != nil {
			return err
		}
		s.adopt(r)
		return nil
	}
	return fmt.Errorf("%d other processes use %s", MaxProcesses, s.opts.Dir)
}

// adopt starts to use r, and deletes the temporary files of a crashed process. The caller holds files.
func (s *Store) adopt(r *root) {
	entries, _ := r.list(".") // a folder that cannot be read causes misses
	for _, e := range entries {
		if e.Type().IsRegular() && isTemporary(e.Name()) {
			_ = r.Remove(e.Name()) // the next start tries again
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.root.Store(r)
	for _, e := range entries {
		if e.IsDir() {
			n := s.namespace(e.Name())
			n.isListed = false
			for _, bodies := range n.bySubject { // handles that were opened before the folder
				for _, b := range bodies {
					b.isListed = false
				}
			}
			wait.Notify(s.listingDue)
		}
	}
}

// detach closes the folder, and forgets its parts. The caller holds files.
func (s *Store) detach() error {
	r := s.root.Swap(nil)
	if r == nil {
		return nil
	}
	for _, n := range s.allNamespaces() {
		for _, b := range n.allBodies() {
			s.mu.Lock()
			b.forget(b.parts)
			b.unregisterIfUnused()
			s.mu.Unlock()
		}
	}
	return r.close()
}

// deleteAbandonedRoots empties the folders of processes that have not returned. Nobody else would
// delete their expired parts, or those of deleted tenants. A running process touches its folder
// every minute, so that this does not take the lock from one that restarts.
func (s *Store) deleteAbandonedRoots() {
	for n := 1; n <= MaxProcesses && s.root.Load() != nil; n++ {
		path := filepath.Join(s.opts.Dir, rootName(n))
		if info, err := os.Lstat(path); err != nil || !info.IsDir() || time.Since(info.ModTime()) < maxRootIdle {
			continue
		}
		if r, err := openRoot(path); err == nil {
			abandoned := newStore(s.ctx, Options{}) // it has no capacity
			abandoned.adopt(r)
			abandoned.listAll()
			abandoned.trim()
			_ = abandoned.Close()
		}
	}
}

// temporary is a written part that does not have its name yet.
type temporary struct {
	root     *root
	name     string
	modified time.Time
}

func (t temporary) remove() error { return t.root.Remove(t.name) }

func (t temporary) rename(folder, name string) error {
	err := t.root.Rename(t.name, folder+"/"+name)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := t.root.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	return t.root.Rename(t.name, folder+"/"+name)
}

// writeTemporary creates the folder if there is none, or if it was deleted.
func (s *Store) writeTemporary(data []byte) (temporary, error) {
	r := s.root.Load()
	if r != nil {
		if t, err := r.write(data); err == nil || r.isInPlace() {
			return t, err
		}
	}
	if err := s.attach(r, true); err != nil {
		return temporary{}, err
	}
	if r = s.root.Load(); r == nil {
		return temporary{}, errRemoved
	}
	return r.write(data)
}

// write does not sync: the checksum reveals what a crash has lost.
func (r *root) write(data []byte) (temporary, error) {
	t := temporary{root: r, name: randomHex() + tempSuffix}
	f, err := r.OpenFile(t.name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return t, err
	}
	for piece := range slices.Chunk(data, writeBytes) {
		if _, err = f.Write(piece); err != nil {
			break
		}
	}
	// The kernel's clock is coarse, so a change right after this write could keep the kernel's time.
	_ = r.Chtimes(t.name, time.Time{}, time.Now())
	info, statErr := f.Stat()
	if err = cmp.Or(err, statErr, f.Close()); err != nil {
		_ = t.remove() // the next start tries again
		return t, err
	}
	t.modified = info.ModTime()
	return t, nil
}
