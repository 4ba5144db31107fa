package bodystore

// This file reads the index from the disk. A background task reads all of it after a start, and a
// request first reads the folders that it needs.

import (
	"cmp"
	"io/fs"
	"slices"
	"time"
)

// ensure calls list with files held, unless isListed is set already.
func (s *Store) ensure(isListed *bool, list func() error) {
	s.mu.Lock()
	done := *isListed
	s.mu.Unlock()
	if done {
		return
	}
	s.files.Lock()
	defer s.files.Unlock()
	if !*isListed {
		_ = list() // a folder that cannot be read causes misses
	}
}

// list adds the namespace's unknown folders to the index. The caller holds files.
func (n *Namespace) list() error {
	entries, err := n.store.root.Load().list(n.name)
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	n.isListed = true
	for _, e := range entries {
		if e.IsDir() && isBodyFolder(e.Name()) {
			n.body(e.Name())
		}
	}
	return err
}

// list adds the body's unknown files to the index as the newest parts. The caller holds files.
func (b *body) list() error { return b.listAs(time.Time{}) }

// listAs adds them as the oldest parts instead, if lastUse is set.
func (b *body) listAs(lastUse time.Time) error {
	if b.isDeleted { // another body may have its folder
		return nil
	}
	s := b.namespace.store
	entries, err := s.root.Load().list(b.path())
	var found []*part
	created := time.Now().UnixNano()
	for _, e := range entries {
		p := parsePart(e.Name())
		if p == nil || !e.Type().IsRegular() {
			continue
		}
		if info, err := e.Info(); err == nil {
			p.size = uint32(min(info.Size(), PartBytes+1)) // a longer file is damaged, and fails its first check
			created = min(created, info.ModTime().UnixNano())
			found = append(found, p)
		}
	}
	slices.SortFunc(found, func(p, q *part) int { return cmp.Compare(p.index, q.index) })
	for _, name := range b.addListed(found, created, lastUse) {
		err = cmp.Or(err, ignoreMissing(s.root.Load().Remove(b.path()+"/"+name)))
	}
	return err
}

// addListed returns the names of files whose index another file has.
func (b *body) addListed(found []*part, created int64, lastUse time.Time) (duplicates []string) {
	n, s := b.namespace, b.namespace.store
	s.mu.Lock()
	defer s.mu.Unlock()
	b.isListed = true
	b.created = min(b.created, created)
	before := s.used.bytes
	for _, p := range found {
		if known := b.part(int64(p.index)); known != nil {
			if known.name() != p.name() {
				duplicates = append(duplicates, p.name())
			}
			continue
		}
		b.add(p)
		if lastUse.IsZero() {
			p.markUsed(time.Now())
		} else {
			p.used = unixSeconds(lastUse)
			p.linkAfter(&n.lru)
		}
	}
	if s.available >= 0 { // the last measurement took these files for somebody else's
		s.available += s.used.bytes - before
		s.capacity.Store(capacityFor(s.opts.MaxBytes, s.available))
	}
	return duplicates
}

// listAll completes the index, and deletes the folders that a crash has left empty or incomplete.
func (s *Store) listAll() {
	for _, n := range s.allNamespaces() {
		s.ensure(&n.isListed, n.list)
		for _, f := range n.unlistedFolders() {
			if s.ctx.Err() != nil {
				return
			}
			s.ensure(&f.body.isListed, func() error { return f.body.listAs(f.ModTime()) })
			f.body.collect()
		}
	}
}

type folder struct {
	fs.FileInfo
	body *body
}

// unlistedFolders returns the most recently used first.
func (n *Namespace) unlistedFolders() (folders []folder) {
	s, bodies := n.store, n.allBodies()
	s.mu.Lock()
	bodies = slices.DeleteFunc(bodies, func(b *body) bool { return b.isListed })
	r := s.root.Load()
	s.mu.Unlock()
	if r == nil {
		return nil
	}
	for _, b := range bodies {
		if info, err := r.Lstat(b.path()); err == nil {
			folders = append(folders, folder{info, b})
		} else {
			s.ensure(&b.isListed, b.list)
			b.collect()
		}
	}
	slices.SortFunc(folders, func(a, b folder) int { return b.ModTime().Compare(a.ModTime()) })
	return folders
}
