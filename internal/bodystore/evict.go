package bodystore

// This file deletes parts: to make room, because they are old or damaged, and for a purge.

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

var errNoRoom = errors.New("the tenant's share of the disk is taken by responses that are being sent")

// oldest returns the least recently used part that may be evicted, or nil. The caller holds mu.
func (t *tenant) oldest() (oldest *part) {
	for n := range t.namespaces {
		if p := n.lru.newer; p != &n.lru && (oldest == nil || p.used < oldest.used) {
			oldest = p
		}
	}
	return oldest
}

// firstOfNewest returns the first part of the tenant's newest body. Of an open copy, that is the
// part that its readers are least likely to need. The caller holds mu.
func (t *tenant) firstOfNewest() (first *part) {
	for n := range t.namespaces {
		for _, bodies := range n.bySubject {
			for _, b := range bodies {
				if len(b.parts) > 0 && (first == nil || b.created > first.body.created) {
					first = b.parts[0]
				}
			}
		}
	}
	return first
}

// victim returns the part to evict before more fits, or nil. A writer whose own parts are all in
// use takes nothing from smaller tenants. Open copies keep at most half of the capacity from a
// smaller tenant, because slow clients can hold them for any time. The caller holds mu.
func (s *Store) victim(writer *Namespace, more usage) (victim *part, fits bool) {
	size := func(u usage) int64 { return u.bytes }
	if s.used.bytes+more.bytes <= s.capacity.Load() {
		if s.used.bodies+more.bodies <= MaxBodies {
			return nil, true
		}
		size = func(u usage) int64 { return u.bodies }
	}
	var largest int64
	if writer != nil && s.tenants[writer.tenant] != nil {
		own := s.tenants[writer.tenant]
		victim, largest = own.oldest(), size(own.used)
	}
	for _, t := range s.tenants {
		if size(t.used) <= largest {
			continue
		}
		p := t.oldest()
		if p == nil && writer != nil && t.used.bytes > s.capacity.Load()/2 {
			p = t.firstOfNewest()
		}
		if p != nil {
			victim, largest = p, size(t.used)
		}
	}
	return victim, false
}

// makeRoom evicts until p fits into b. The caller holds files.
func (s *Store) makeRoom(b *body, p *part) error {
	for {
		s.mu.Lock()
		more := usage{bytes: p.cost()}
		if len(b.parts) == 0 {
			more = usage{p.cost() + minCost, 1}
		}
		victim, fits := s.victim(b.namespace, more)
		if victim == nil {
			s.mu.Unlock()
			if fits {
				return nil
			}
			return errNoRoom
		}
		gone := victim.body.drop([]*part{victim})
		s.mu.Unlock()
		if err := gone.delete(); err != nil {
			return err
		}
	}
}

// trim deletes the parts that have been unused for MaxIdle, and those beyond the capacity.
func (s *Store) trim() {
	cutoff := unixSeconds(time.Now().Add(-MaxIdle))
	for _, n := range s.allNamespaces() {
		s.evictWhile(func() *part {
			if p := n.lru.newer; p != &n.lru && p.used <= cutoff {
				return p
			}
			return nil
		})
	}
	s.evictWhile(func() *part {
		p, _ := s.victim(nil, usage{})
		return p
	})
}

// evictWhile evicts what next returns, until that is nil. It calls next with mu held.
func (s *Store) evictWhile(next func() *part) {
	for found := true; found && s.ctx.Err() == nil; {
		_ = s.delete(func() garbage { // the next start finds the files again
			p := next()
			found = p != nil
			if !found {
				return garbage{}
			}
			return p.body.drop([]*part{p})
		})
	}
}

// garbage is what has left the index, and is still on the disk.
type garbage struct {
	body                          *body // nil if there is nothing
	parts                         []*part
	emptiesBody, emptiesNamespace bool
}

// delete calls choose with both locks held, and then deletes the files that it has dropped.
func (s *Store) delete(choose func() garbage) error {
	s.files.Lock()
	defer s.files.Unlock()
	s.mu.Lock()
	gone := choose()
	s.mu.Unlock()
	return gone.delete()
}

// drop removes consecutive parts from the index, and the whole body if the rest is of no use. The caller holds both locks.
func (b *body) drop(parts []*part) garbage {
	parts = b.forget(parts)
	if b.isGarbage() {
		parts = append(parts, b.forget(b.parts)...)
		b.unregister()
	}
	return garbage{body: b, parts: parts, emptiesBody: len(b.parts) == 0, emptiesNamespace: b.namespace.used.bytes == 0}
}

// delete needs files held since the drop. Otherwise it could delete a new file of the same name.
func (g garbage) delete() (err error) {
	if g.body == nil {
		return nil
	}
	r := g.body.namespace.store.root.Load()
	if r == nil {
		return nil
	}
	for _, p := range g.parts {
		err = cmp.Or(err, ignoreMissing(r.Remove(p.path())))
	}
	// A folder stays if it has somebody else's files.
	if g.emptiesBody && r.Remove(g.body.path()) == nil && g.emptiesNamespace {
		_ = r.Remove(g.body.namespace.name)
	}
	return err
}

// collect deletes b if it is of no more use. The caller holds no lock.
func (b *body) collect() {
	s := b.namespace.store
	s.mu.Lock()
	isGarbage := b.isGarbage() && !b.isDeleted
	s.mu.Unlock()
	if !isGarbage {
		return
	}
	s.ensure(&b.isListed, b.list)
	_ = s.delete(func() garbage { // the next start finds the files again
		if b.isDeleted || !b.isGarbage() {
			return garbage{}
		}
		return b.drop(nil)
	})
}

// Names returns the namespaces that have files, or may have some.
func (s *Store) Names() (names []string) {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, n := range s.namespaces {
		if !n.isListed || len(n.bySubject) > 0 {
			names = append(names, name)
		}
	}
	return names
}

// Purge deletes the bodies that a namespace had begun by a certain time, and reports whether there
// were any. Their open handles can store nothing more. The namespace accepts new bodies.
func (s *Store) Purge(name string, until time.Time) (found bool, err error) {
	if s == nil {
		return false, nil
	}
	s.mu.Lock()
	n := s.namespaces[name]
	s.mu.Unlock()
	if n == nil {
		return false, nil
	}
	return n.purge(until.UnixNano())
}

// Remove deletes the matching namespaces, and returns how many had files. Their Namespace values accept no more writes.
func (s *Store) Remove(match func(name string) bool) (removed int, err error) {
	if s == nil {
		return 0, nil
	}
	for _, n := range slices.DeleteFunc(s.allNamespaces(), func(n *Namespace) bool { return !match(n.name) }) {
		n.isRemoved.Store(true)
		found, failure := n.purge(math.MaxInt64)
		s.mu.Lock()
		if s.namespaces[n.name] == n {
			delete(s.namespaces, n.name)
		}
		if failure != nil { // so that the caller can try again
			s.namespace(n.name)
		} else if found {
			removed++
		}
		s.mu.Unlock()
		err = errors.Join(err, failure)
	}
	return removed, err
}

// purge lists the folders again, because the index lacks the files that could not be deleted earlier.
func (n *Namespace) purge(until int64) (found bool, err error) {
	s := n.store
	s.files.Lock()
	err = n.list()
	s.files.Unlock()
	for _, b := range n.allBodies() {
		s.files.Lock()
		err = cmp.Or(err, b.list())
		s.mu.Lock()
		var gone garbage
		if !b.isDeleted && b.created <= until {
			gone = b.drop(b.parts)
			b.unregister()
		}
		s.mu.Unlock()
		found = found || len(gone.parts) > 0
		err = cmp.Or(err, gone.delete())
		s.files.Unlock()
		b.collect()
	}
	if err != nil {
		return found, fmt.Errorf("delete the large responses of %s in %s: %w", n.name, s.opts.Dir, err)
	}
	return found, nil
}
