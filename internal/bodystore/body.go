package bodystore

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"slices"
	"strings"
	"time"
)

// touchInterval is how exactly a restart knows when a body was last used, in seconds.
const touchInterval = 3600

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	errRemoved   = errors.New("the body was removed from the disk")
	errSuspended = errors.New("the disk accepts no writes")
)

// Body is a handle of a body, which the caller must close. It is safe for concurrent use.
// A nil Body has no parts and stores none.
type Body struct {
	store    *Store
	body     *body
	isClosed bool // guarded by Store.mu
}

// Capacity returns the size of the whole store.
func (n *Namespace) Capacity() int64 {
	if n == nil {
		return 0
	}
	return n.store.capacity.Load()
}

// AcceptsWrites is false from a write that the file system refused until a probe succeeds, and after the namespace's removal.
func (n *Namespace) AcceptsWrites() bool {
	return n != nil && !n.isRemoved.Load() && n.store.acceptsWrites()
}

// Parts returns the parts of a resumable body. They come and go one by one, and every handle of an ID sees the same.
func (n *Namespace) Parts(id string) *Body { return n.open(id, id) }

// NewCopy begins the copy of a body that is not resumable, in a folder of its own. Parts are put in
// order. While a handle is open, Put fails rather than evict a part; Store.victim has the exception.
// The copy is deleted when its last handle closes, unless it is complete and has lost no part.
func (n *Namespace) NewCopy(id string) *Body { return n.open(id, id+"."+randomHex()) }

func (n *Namespace) open(id, folder string) *Body {
	if n == nil || !ValidID(id) || n.isRemoved.Load() {
		return nil
	}
	s := n.store
	s.ensure(&n.isListed, n.list)
	s.mu.Lock()
	b, isNew := n.body(strings.Clone(folder)) // the ID may be part of a large entry
	if isNew {
		s.sequence++
		b.sequence, b.isListed = s.sequence, true
	}
	h := b.newHandle()
	s.mu.Unlock()
	s.ensure(&b.isListed, b.list)
	return h
}

// newHandle needs Store.mu held.
func (b *body) newHandle() *Body {
	b.addHandle(+1)
	return &Body{store: b.namespace.store, body: b}
}

// CompleteCopy returns a copy whose parts are all there and intact, or nil. It checks the files now.
func (n *Namespace) CompleteCopy(id string) (_ *Body, length int64) {
	if n == nil || !ValidID(id) {
		return nil, 0
	}
	s := n.store
	s.ensure(&n.isListed, n.list)
	s.mu.Lock()
	candidates := slices.Clone(n.bySubject[id[:subjectDigits]])
	s.mu.Unlock()
	for _, b := range slices.Backward(candidates) {
		if !b.isCopy() || b.id() != id {
			continue
		}
		s.ensure(&b.isListed, b.list)
		s.mu.Lock()
		parts, isUsable := int64(len(b.parts)), b.isComplete() && !b.isObsolete
		h := b.newHandle()
		s.mu.Unlock()
		if isUsable {
			if length, ok := h.check(parts); ok {
				return h, length
			}
		}
		h.Close()
	}
	return nil, 0
}

func (h *Body) check(parts int64) (length int64, ok bool) {
	for index := range parts {
		f, size := h.Open(index)
		if f == nil {
			return 0, false
		}
		_ = f.Close() // it was only read
		length += size
	}
	return length, true
}

// Has reports whether the index has a part. It makes no system call.
func (h *Body) Has(index int64) bool {
	if h == nil {
		return false
	}
	h.store.mu.Lock()
	defer h.store.mu.Unlock()
	return h.body.part(index) != nil
}

// Bytes returns the sum of the parts in the index.
func (h *Body) Bytes() (bytes int64) {
	if h == nil {
		return 0
	}
	h.store.mu.Lock()
	defer h.store.mu.Unlock()
	for _, p := range h.body.parts {
		bytes += int64(p.size)
	}
	return bytes
}

// Open returns a part for reading at offset 0, which the caller must close. If the part is missing or
// damaged, Open forgets it and returns nil. It verifies the checksum at the first use after a start,
// and whenever the file's size or modification time has changed.
func (h *Body) Open(index int64) (f *os.File, size int64) {
	if h == nil {
		return nil, 0
	}
	s, b, now := h.store, h.body, time.Now()
	s.mu.Lock()
	p, r := b.part(index), s.root.Load()
	if p == nil || r == nil {
		s.mu.Unlock()
		return nil, 0
	}
	p.markUsed(now)
	verified, touchIsDue := p.verified, p.used-b.touched >= touchInterval
	if touchIsDue {
		b.touched = p.used
	}
	s.mu.Unlock()

	f, modified := p.open(r, verified)
	if f == nil {
		b.discard(r, p)
		if s.damage.Due() {
			s.opts.Log.Warn("a part of a large response is missing or damaged, and is fetched again; check the disk unless it was emptied on purpose", "dir", s.opts.Dir)
		}
		return nil, 0
	}
	if modified != verified {
		s.mu.Lock()
		p.verified = modified
		s.mu.Unlock()
	}
	if touchIsDue {
		_ = r.Chtimes(b.path(), time.Time{}, now) // at worst, the body expires early after a restart
	}
	return f, int64(p.size)
}

// open returns the file if it is intact, and its modification time.
func (p *part) open(r *root, verified int64) (_ *os.File, modified int64) {
	f, err := r.OpenFile(p.path(), os.O_RDONLY|nonblocking, 0)
	if err != nil {
		return nil, 0
	}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() && info.Size() == int64(p.size) {
		if modified = info.ModTime().UnixNano(); modified == verified || p.matches(f) {
			return f, modified
		}
	}
	_ = f.Close() // it was only read
	return nil, 0
}

func (p *part) matches(f *os.File) bool {
	sum := crc32.New(castagnoli)
	_, err := io.Copy(sum, io.NewSectionReader(f, 0, int64(p.size)))
	return err == nil && sum.Sum32() == p.checksum
}

// discard deletes a damaged part. If the folder is gone, it forgets the other parts too, so that one request can fetch them all.
func (b *body) discard(r *root, p *part) {
	_, err := r.Lstat(b.path())
	_ = b.namespace.store.delete(func() garbage { // the next start finds the file again
		switch {
		case b.part(int64(p.index)) != p:
			return garbage{}
		case errors.Is(err, fs.ErrNotExist):
			return b.drop(b.parts)
		}
		return b.drop([]*part{p})
	})
}

// Put stores a part, and does not keep data. isLast marks the last part of a copy, which may be
// empty. Put does nothing if the part is there.
func (h *Body) Put(index int64, data []byte, isLast bool) error {
	if h == nil || !h.body.namespace.AcceptsWrites() {
		return errSuspended
	}
	if index < 0 || index > math.MaxUint32 || len(data) > PartBytes {
		return fmt.Errorf("part %d with %d bytes is out of range", index, len(data))
	}
	if isNeeded, err := h.needs(index); !isNeeded {
		return err
	}
	s := h.store
	// If h were closed meanwhile, making room could otherwise remove the body from the index.
	s.mu.Lock()
	own := h.body.newHandle()
	s.mu.Unlock()
	defer own.Close()
	p := &part{index: uint32(index), checksum: crc32.Checksum(data, castagnoli), size: uint32(len(data)), isLast: isLast && h.body.isCopy()}
	temp, err := s.writeTemporary(data)
	if err != nil {
		if s.ctx.Err() == nil {
			s.refuse(err)
		}
		return err
	}
	replaced, err := h.commit(temp, p)
	for _, b := range replaced {
		b.collect()
	}
	return err
}

// needs reports whether a part is missing and may be stored.
func (h *Body) needs(index int64) (bool, error) {
	h.store.mu.Lock()
	defer h.store.mu.Unlock()
	switch b := h.body; {
	case b.isDeleted || b.namespace.isRemoved.Load() || h.isClosed:
		return false, errRemoved
	case b.part(index) != nil:
		return false, nil
	case b.isCopy() && (index != int64(len(b.parts)) || b.isComplete()):
		return false, fmt.Errorf("part %d does not continue a copy of %d parts", index, len(b.parts))
	}
	return true, nil
}

// commit renames or deletes temp, and returns the bodies that this one has made obsolete.
func (h *Body) commit(temp temporary, p *part) (replaced []*body, err error) {
	s, b := h.store, h.body
	s.files.Lock()
	defer s.files.Unlock()
	// A purge may have deleted the folder since the first check. The rename would bring it back.
	isNeeded, err := h.needs(int64(p.index))
	if isNeeded && temp.root != s.root.Load() {
		isNeeded, err = false, errRemoved
	}
	if !isNeeded {
		_ = temp.remove() // the next start tries again
		return nil, err
	}
	if err = s.makeRoom(b, p); err == nil {
		err = temp.rename(b.path(), p.name())
	}
	if err != nil {
		_ = temp.remove()
		// If somebody has just emptied the folder, the next write can succeed.
		if !errors.Is(err, errNoRoom) && !errors.Is(err, fs.ErrNotExist) {
			s.refuse(err)
		}
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	b.add(p)
	p.verified = temp.modified.UnixNano()
	p.markUsed(time.Now())
	b.touched = p.used
	for _, other := range b.namespace.bySubject[b.subject()] {
		isOutdated := other.id() != b.id() && other.sequence < b.sequence
		isRedundant := p.isLast && other != b && other.id() == b.id() && (other.isComplete() || !other.isListed)
		if (isOutdated || isRedundant) && !other.isObsolete && !b.isObsolete {
			other.isObsolete = true
			replaced = append(replaced, other)
		}
	}
	return replaced, nil
}

// Close ends the handle. The first Put under a new ID deletes the subject's older folders, each when
// its last handle has closed. A second call does nothing.
func (h *Body) Close() {
	if h == nil {
		return
	}
	h.store.mu.Lock()
	if !h.isClosed {
		h.isClosed = true
		h.body.addHandle(-1)
	}
	h.store.mu.Unlock()
	h.body.collect()
}
