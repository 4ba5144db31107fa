package bodystore

// This file has the index in memory. The caller holds Store.mu, unless a comment says otherwise.

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
	"time"
)

const (
	blockBytes = 4 << 10
	// minCost is what a file or folder counts at least. ext4 has one inode per 16 KiB.
	minCost = 16 << 10
)

type usage struct{ bytes, bodies int64 }

type tenant struct {
	used       usage
	namespaces map[*Namespace]bool // those that have parts
}

// Namespace has the bodies of one namespace. A nil Namespace has no capacity and accepts no writes.
type Namespace struct {
	store     *Store
	name      string
	isRemoved atomic.Bool

	tenant    string
	used      usage
	bySubject map[string][]*body
	isListed  bool // bySubject has all folders
	// lru is the sentinel of a ring of the parts that may be evicted. Its newer part is the oldest.
	lru part
}

// body is a folder. It is in the index while it has parts or handles, or has yet to be listed.
type body struct {
	namespace *Namespace
	folder    string
	parts     []*part // by index
	handles   int
	sequence  uint64 // orders the bodies of a subject; 0 for those of an earlier process
	created   int64  // Unix nanoseconds
	touched   uint32 // Unix seconds; the folder's modification time, which stands for its last use after a restart

	isListed   bool
	isObsolete bool // it goes with its last handle
	isDeleted  bool // it has left the index, and its handles can store nothing
}

type part struct {
	older, newer *part // nil while the part cannot be evicted
	body         *body
	verified     int64 // the file's modification time when its checksum last matched, in Unix nanoseconds
	index        uint32
	checksum     uint32
	size         uint32
	used         uint32 // Unix seconds
	isLast       bool
}

func unixSeconds(t time.Time) uint32 { return uint32(t.Unix()) }

func (p *part) cost() int64  { return max(minCost, (int64(p.size)+blockBytes-1)/blockBytes*blockBytes) }
func (p *part) path() string { return p.body.path() + "/" + p.name() }

func (b *body) path() string    { return b.namespace.name + "/" + b.folder }
func (b *body) id() string      { return b.folder[:idLength] }
func (b *body) subject() string { return b.folder[:subjectDigits] }
func (b *body) isCopy() bool    { return len(b.folder) > idLength }

func (b *body) isComplete() bool {
	n := len(b.parts)
	return n > 0 && b.parts[n-1].isLast && int(b.parts[n-1].index) == n-1
}

// isGarbage reports whether the folder is of no more use.
func (b *body) isGarbage() bool {
	isPartialCopy := b.isCopy() && !b.isComplete()
	return b.handles == 0 && (b.isObsolete || b.isListed && (isPartialCopy || len(b.parts) == 0))
}

func (s *Store) namespace(name string) *Namespace {
	n := s.namespaces[name]
	if n == nil {
		n = &Namespace{store: s, name: name, tenant: s.opts.TenantOf(name), bySubject: map[string][]*body{}, isListed: true}
		n.lru.older, n.lru.newer = &n.lru, &n.lru
		s.namespaces[name] = n
	}
	return n
}

// allNamespaces takes Store.mu itself.
func (s *Store) allNamespaces() []*Namespace {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.namespaces))
}

// allBodies takes Store.mu itself.
func (n *Namespace) allBodies() (all []*body) {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	for _, bodies := range n.bySubject {
		all = append(all, bodies...)
	}
	return all
}

// body returns the body with that folder, which it adds if necessary.
func (n *Namespace) body(folder string) (b *body, isNew bool) {
	subject := folder[:subjectDigits]
	for _, b := range n.bySubject[subject] {
		if b.folder == folder {
			return b, false
		}
	}
	b = &body{namespace: n, folder: folder, created: time.Now().UnixNano()}
	n.bySubject[subject] = append(n.bySubject[subject], b)
	return b, true
}

func (b *body) unregister() {
	n, subject := b.namespace, b.subject()
	b.isDeleted = true
	n.bySubject[subject] = slices.DeleteFunc(n.bySubject[subject], func(other *body) bool { return other == b })
	if len(n.bySubject[subject]) == 0 {
		delete(n.bySubject, subject)
	}
}

func (b *body) unregisterIfUnused() {
	if b.handles == 0 && len(b.parts) == 0 {
		b.unregister()
	}
}

func (b *body) search(index int64) (at int, found bool) {
	return slices.BinarySearchFunc(b.parts, index, func(p *part, index int64) int { return cmp.Compare(int64(p.index), index) })
}

func (b *body) part(index int64) *part {
	if at, found := b.search(index); found {
		return b.parts[at]
	}
	return nil
}

// add does not make the part evictable.
func (b *body) add(p *part) {
	if len(b.parts) == 0 {
		b.namespace.charge(minCost, 1)
	}
	at, _ := b.search(int64(p.index))
	p.body = b
	b.parts = slices.Insert(b.parts, at, p)
	b.namespace.charge(p.cost(), 0)
}

// forget removes consecutive parts, and returns a copy of their list.
func (b *body) forget(parts []*part) []*part {
	if len(parts) == 0 {
		return nil
	}
	parts = slices.Clone(parts)
	for _, p := range parts {
		p.unlink()
		b.namespace.charge(-p.cost(), 0)
	}
	at, _ := b.search(int64(parts[0].index))
	b.parts = slices.Delete(b.parts, at, at+len(parts))
	if len(b.parts) == 0 {
		b.namespace.charge(-minCost, -1)
	}
	b.isObsolete = b.isObsolete || b.isCopy()
	return parts
}

func (n *Namespace) charge(bytes, bodies int64) {
	s := n.store
	t := s.tenants[n.tenant]
	if t == nil {
		t = &tenant{namespaces: map[*Namespace]bool{}}
		s.tenants[n.tenant] = t
	}
	for _, u := range [...]*usage{&n.used, &t.used, &s.used} {
		u.bytes += bytes
		u.bodies += bodies
	}
	if n.used.bytes > 0 {
		t.namespaces[n] = true
	} else if delete(t.namespaces, n); len(t.namespaces) == 0 {
		delete(s.tenants, n.tenant)
	}
}

func (p *part) unlink() {
	if p.older != nil {
		p.older.newer, p.newer.older = p.newer, p.older
		p.older, p.newer = nil, nil
	}
}

// linkAfter makes p the next newer part after older. A copy that has a handle stays out of the ring.
func (p *part) linkAfter(older *part) {
	if p.body.isCopy() && p.body.handles > 0 {
		return
	}
	p.older, p.newer = older, older.newer
	p.older.newer, p.newer.older = p, p
}

func (p *part) markUsed(now time.Time) {
	p.used = unixSeconds(now)
	p.unlink()
	p.linkAfter(p.body.namespace.lru.older)
}

// addHandle counts a handle (+1) or its end (-1). The first pins a copy, and the last releases it.
func (b *body) addHandle(delta int) {
	wasOpen := b.handles > 0
	b.handles += delta
	if b.isCopy() && wasOpen != (b.handles > 0) {
		now := time.Now()
		for _, p := range b.parts {
			p.markUsed(now)
		}
	}
}
