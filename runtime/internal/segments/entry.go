package segments

import (
	"sync/atomic"
	"unsafe"
)

// Record is the content of an entry. The store interprets only the key. Times are on the owner's clock.
type Record struct {
	Key         string
	ContentType string
	Digest      string
	Guard       string
	ETag        string
	Gzip        string
	Value       string

	Until        int64
	Asked        int64
	RefreshAt    int64
	Filtered     uint32
	GuardChecked uint32
	Constants
}

// Constants are the numbers of an entry that never change.
type Constants struct {
	L1Until int64
	Version uint64
	WriteID [24]byte
	Kind    uint8
	Flags   uint8
}

// The strings of a record, in the order in which they follow its header.
const (
	partKey = iota
	partContentType
	partDigest
	partGuard
	partETag
	partGzip // this and the next may be kept outside the segment
	partValue
	partCount
)

func (r *Record) parts() [partCount]string {
	return [...]string{r.Key, r.ContentType, r.Digest, r.Guard, r.ETag, r.Gzip, r.Value}
}

// Header starts an entry in its segment. It must not contain pointers, because the garbage collector
// takes a segment for bytes. Its variable fields may be written only with the store's lock held, or
// else a concurrent move loses the change.
type Header struct {
	Until        atomic.Int64
	Asked        atomic.Int64
	RefreshAt    atomic.Int64 // an exception: anybody may swap a time for Refreshing
	Filtered     atomic.Uint32
	GuardChecked atomic.Uint32 // an exception: losing a change is harmless
	usage        atomic.Uint32 // a count of hits up to maxHits, and recentlyUsed
	ends         [partCount]uint32
	Constants
}

const (
	headerSize = int(unsafe.Sizeof(Header{}))
	alignment  = 8

	maxHits      = 3
	recentlyUsed = 4
	removed      = 8

	// Refreshing is the RefreshAt of an entry whose refresh has been claimed.
	Refreshing = -1
)

// Entry refers to a stored record. It and its strings stay valid and unchanged after the record has
// left the store, and keep its whole segment in memory until then.
type Entry struct {
	*Header
	segment *segment
}

// Key returns Record.Key.
func (e Entry) Key() string { return e.part(partKey) }

// ContentType returns Record.ContentType.
func (e Entry) ContentType() string { return e.part(partContentType) }

// Digest returns Record.Digest.
func (e Entry) Digest() string { return e.part(partDigest) }

// Guard returns Record.Guard.
func (e Entry) Guard() string { return e.part(partGuard) }

// ETag returns Record.ETag.
func (e Entry) ETag() string { return e.part(partETag) }

// Gzip returns Record.Gzip.
func (e Entry) Gzip() string { return e.largePart(partGzip) }

// Value returns Record.Value.
func (e Entry) Value() string { return e.largePart(partValue) }

func (e Entry) part(i int) string {
	start := uint32(headerSize)
	if i > 0 {
		start = e.ends[i-1]
	}
	if start == e.ends[i] { // a pointer past the end could keep another object alive
		return ""
	}
	return unsafe.String((*byte)(unsafe.Add(unsafe.Pointer(e.Header), start)), e.ends[i]-start)
}

func (e Entry) largePart(i int) string {
	if text := e.part(i); text != "" {
		return text
	}
	return e.segment.large[i-partGzip]
}

// Record returns the entry's content, which shares its memory.
func (e Entry) Record() Record {
	return Record{
		Key: e.Key(), ContentType: e.ContentType(), Digest: e.Digest(), Guard: e.Guard(),
		ETag: e.ETag(), Gzip: e.Gzip(), Value: e.Value(),
		Until: e.Until.Load(), Asked: e.Asked.Load(), RefreshAt: e.RefreshAt.Load(), Filtered: e.Filtered.Load(),
		GuardChecked: e.GuardChecked.Load(), Constants: e.Constants,
	}
}

// size returns the bytes that the entry takes in its segment.
func (e Entry) size() int { return align(int(e.ends[partCount-1])) }

// contentBytes returns what the entry counts toward Limits.Bytes.
func (e Entry) contentBytes() int64 {
	return int64(len(e.Key()) + len(e.ContentType()) + len(e.Guard()) + len(e.ETag()) + len(e.Gzip()) + len(e.Value()))
}

func align(size int) int { return (size + alignment - 1) &^ (alignment - 1) }

// Touch counts a hit. It reports whether that is the first since the entry was stored or TakeUse was called.
// The hits of a popular entry write nothing, so cores do not compete for its cache line.
func (e Entry) Touch() (first bool) {
	old := e.usage.Load()
	next := old | recentlyUsed
	if old&maxHits < maxHits {
		next++
	}
	return next != old && e.usage.CompareAndSwap(old, next) && old&recentlyUsed == 0
}

// IsUsed reports whether the entry has had a hit since it was stored or TakeUse was called.
func (e Entry) IsUsed() bool { return e.usage.Load()&recentlyUsed != 0 }

// TakeUse makes IsUsed false until the next hit.
func (e Entry) TakeUse() { e.usage.And(^uint32(recentlyUsed)) }

func (e Entry) hits() uint32    { return e.usage.Load() & maxHits }
func (e Entry) isRemoved() bool { return e.usage.Load()&removed != 0 }

// takeRecord is Record for an entry that is about to be replaced by a copy of itself. Nobody can claim
// its refresh afterwards.
func (e Entry) takeRecord() Record {
	r := e.Record()
	r.RefreshAt = e.RefreshAt.Swap(Refreshing)
	return r
}
