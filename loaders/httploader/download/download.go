// Package download gives clients a body that is too large or too slow for Redis. It reads the parts that the
// disk has, and fetches the others once for all clients. It knows nothing of HTTP: an [Origin] makes the requests,
// and checks that each answer is the same version.
//
// The rules:
//
//   - A transfer is one response of the origin. It keeps the growing part in memory, and puts finished parts on disk.
//   - A transfer stays at most [ReadAhead] bytes ahead of its fastest reader, and ends with its last reader.
//   - A reader of a resumable body can change from one transfer to another. A reader of any other body stays with
//     one transfer or one complete copy, because two responses may be two versions (I51).
//   - A transfer that cannot use the disk relays the rest from memory (I52).
package download

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/internal/buffers"
)

const (
	partBytes = bodystore.PartBytes
	// ReadAhead is how far a transfer may be ahead of its fastest reader, and how far a reader may be ahead of one that it joins.
	ReadAhead = 8 * partBytes
	// MaxIdle is how long the origin may send nothing. After that, a resumable body continues with another request. Any
	// other has only this response, which may just be pausing, and gets no further readers.
	MaxIdle = time.Minute
	// MaxOverrun is how long a transfer continues for a client that has left. See Reader.Abandon.
	MaxOverrun = 2 * time.Second
	// maxUnclaimed is how long an adopted response waits for its first reader.
	maxUnclaimed = 5 * time.Second
	// copyShare divides the disk's capacity into the size of the largest body that is not resumable.
	copyShare = 4

	// unbounded is the end of a body whose length is unknown.
	unbounded = math.MaxInt64
)

var (
	// ErrChanged means that the origin no longer has the version that the reader has begun with.
	ErrChanged = errors.New("the file has changed at the origin")
	// ErrUnusable means that the origin's answer must not be shared, or does not have the requested bytes.
	ErrUnusable = errors.New("the origin did not send the requested part of the file")
	// ErrCutOff ends the body of a reader that has exceeded MaxHoldUp.
	ErrCutOff = errors.New("the client was too slow for the others that share its response")
	// ErrPartLost ends a body that the disk has lost a part of, and that the origin cannot resume.
	ErrPartLost = errors.New("the disk has lost a part of the response")
)

// Body identifies one version of a file.
type Body struct {
	ID     string // from bodystore.NewID; empty for a body that is not stored
	Length int64  // -1 if it is unknown
	// IsResumable reports that the length is known, and that Origin.Fetch can tell whether two responses are the same version.
	IsResumable bool
}

func (b Body) end() int64 {
	if b.Length < 0 {
		return unbounded
	}
	return b.Length
}

// Source is the body of one response of the origin. Close may interrupt Read.
type Source struct {
	io.ReadCloser
	Start, End int64 // its offsets in the file; End is -1 if it is unknown
	// IgnoresRanges reports that the origin has answered a request for a range with the whole file.
	IgnoresRanges bool
	// Buffered is how many of its first bytes are in memory that the budget counts. Reading past them frees that.
	Buffered int64
}

// Origin makes the requests of one reader. Its functions may run on any goroutine, also after the reader has been closed.
type Origin struct {
	// Fetch asks for the bytes from start to end, which is exclusive, or -1 for a whole body of unknown length. The
	// Source begins at start or at 0. isShared reports that other readers and the disk will get it.
	Fetch func(ctx context.Context, start, end int64, isShared bool) (Source, error)
	// Changed, which may be nil, is called before any reader gets ErrChanged, and once for all concurrent readers.
	Changed func(ctx context.Context)
	// IsPrivate reports that what Fetch returns is only for this reader.
	IsPrivate bool
}

// Table has the downloads of one namespace. It is safe for concurrent use.
type Table struct {
	Disk    *bodystore.Namespace // nil if there is none
	Buffers buffers.Share
	// MaxLead is how many bytes a relay keeps for its slower readers, rounded up to a power of two.
	MaxLead int64
	// OnCutOff is called when readers get ErrCutOff.
	OnCutOff func()

	mu        sync.Mutex
	files     map[Body]*file // guarded by mu; those that have readers
	oversized []string       // guarded by mu; the latest IDs whose bodies have outgrown maxCopyBytes
}

// file is what the readers of one Body share.
type file struct {
	Body
	table   *Table
	parts   *bodystore.Body // nil unless the body is resumable
	readers int             // guarded by table.mu
	changed sync.Once       // for Origin.Changed

	mu        sync.Mutex
	transfers []*transfer // guarded by mu
}

// Fits reports whether the disk is large enough for a body. A resumable one always fits, because its parts are evicted one by one.
func (t *Table) Fits(b Body) bool {
	if b.IsResumable {
		return t.Disk.Capacity() > 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return max(b.Length, 1) <= t.maxCopyBytes() && !slices.Contains(t.oversized, b.ID)
}

func (t *Table) maxCopyBytes() int64 { return t.Disk.Capacity() / copyShare }

func (t *Table) noteOversized(id string) {
	const remembered = 64
	t.mu.Lock()
	defer t.mu.Unlock()
	t.oversized = append(t.oversized[max(len(t.oversized)+1-remembered, 0):], id)
}

// acquire returns the file of b for one more reader.
func (t *Table) acquire(b Body) *file {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.files[b]
	if f == nil {
		f = &file{Body: b, table: t}
		if b.IsResumable {
			f.parts = t.Disk.Parts(b.ID)
		}
		if t.files == nil {
			t.files = map[Body]*file{}
		}
		t.files[b] = f
	}
	f.readers++
	return f
}

func (f *file) release() {
	t := f.table
	t.mu.Lock()
	f.readers--
	isLast := f.readers == 0
	if isLast {
		delete(t.files, f.Body)
	}
	t.mu.Unlock()
	if isLast && f.parts != nil {
		f.parts.Close()
	}
}

// Adopt takes over a response with the whole of b, and returns a reader for each offset. Without any, the
// response waits a few seconds for a reader from Open.
func (t *Table) Adopt(ctx context.Context, b Body, source Source, origin Origin, offsets ...int64) []*Reader {
	isUnclaimed := len(offsets) == 0
	if isUnclaimed {
		offsets = []int64{b.end()} // a reader that needs nothing
	}
	readers := make([]*Reader, len(offsets))
	for i, offset := range offsets {
		readers[i] = t.newReader(ctx, b, origin)
		readers[i].offset = offset
	}
	f := readers[0].file
	f.mu.Lock()
	defer f.mu.Unlock()
	adopted := f.startLocked(ctx, 0, b.end(), b.ID != "", func(context.Context, *transfer) (Source, error) { return source, nil })
	adopted.isAnswered, adopted.ignoresRanges = true, source.IgnoresRanges
	for _, r := range readers {
		r.attachLocked(adopted)
	}
	if isUnclaimed {
		adopted.unclaimed = time.AfterFunc(maxUnclaimed, func() { _ = readers[0].Close() })
		return nil
	}
	return readers
}

// hasPart reports whether the disk really has a part. It may read the part to verify it.
func hasPart(body *bodystore.Body, index int64) bool {
	if !body.Has(index) {
		return false
	}
	part, _ := body.Open(index)
	if part == nil {
		return false
	}
	_ = part.Close()
	return true
}

// StoredBytes returns how much of b the disk has for a new reader, and whether that is all.
func (t *Table) StoredBytes(b Body) (bytes int64, isComplete bool) {
	r := t.Open(context.Background(), b, Origin{})
	defer func() { _ = r.Close() }()
	bytes = r.body.Bytes()
	return bytes, r.CanSeek() && bytes == r.length
}
