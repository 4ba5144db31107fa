package segments

import (
	"runtime/metrics"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
)

const (
	maxSegmentBytes = 64 << 10
	// MaxCopied is the length up to which a value is copied into a segment. The store keeps a longer
	// one as it is, so that should not be a part of a much larger allocation.
	MaxCopied = maxSegmentBytes / 8
	// segmentsPerStore is about how many segments a store has before they reach maxSegmentBytes.
	segmentsPerStore = 16

	// A ref locates an entry by its segment's number and its offset there.
	offsetBits  = 13
	refBits     = 38
	maxSegments = 1<<(refBits-offsetBits) - 1024 // leaves numbers for the moves of an eviction

	// segmentOverhead is the memory of a segment's struct and of its place in the directory.
	segmentOverhead = int64(unsafe.Sizeof(segment{})) + 16
)

type ref uint64

func (r ref) number() uint32 { return uint32(r >> offsetBits) }
func (r ref) offset() int    { return int(r%(1<<offsetBits)) * alignment }

// segment holds entries in the order of their arrival. Bytes that have been written never change,
// apart from the variable fields of headers.
type segment struct {
	data  []byte
	large [2]string // the parts that exceed MaxCopied, in a segment with only that entry

	// Guarded by the store's lock.
	queue      *queue // nil once the segment is released
	prev, next *segment
	number     uint32
	used       uint32 // bytes of data
	live       uint32 // of those, the bytes of entries that have not been removed
	hand       uint32 // the offset at which eviction continues
}

// newSegment rounds the size up to what Go allocates anyway.
func newSegment(size int) *segment {
	data := slices.Grow([]byte(nil), size)
	return &segment{data: data[:cap(data)]}
}

func (g *segment) entry(offset int) Entry {
	return Entry{Header: (*Header)(unsafe.Pointer(&g.data[offset])), segment: g}
}

func (g *segment) ref(e Entry) ref {
	offset := uintptr(unsafe.Pointer(e.Header)) - uintptr(unsafe.Pointer(&g.data[0]))
	return ref(g.number)<<offsetBits | ref(offset/alignment)
}

// entries yields those that have not been removed.
func (g *segment) entries(yield func(Entry) bool) {
	for offset := 0; offset < int(g.used); {
		e := g.entry(offset)
		offset += e.size()
		if !e.isRemoved() && !yield(e) {
			return
		}
	}
}

// isLarge reports whether a part of a record stays outside its segment.
func isLarge(part int, text string) bool { return part >= partGzip && len(text) > MaxCopied }

// sizeOf returns the bytes that r takes in a segment, and whether it has large parts besides.
func sizeOf(r *Record) (size int, hasLarge bool) {
	size = headerSize
	for i, text := range r.parts() {
		if isLarge(i, text) {
			hasLarge = true
		} else {
			size += len(text)
		}
	}
	return align(size), hasLarge
}

// append writes r, for which there must be room.
func (g *segment) append(r *Record, usage uint32) Entry {
	e, end := g.entry(int(g.used)), headerSize
	for i, text := range r.parts() {
		if isLarge(i, text) {
			g.large[i-partGzip] = text
		} else {
			end += copy(g.data[int(g.used)+end:], text)
		}
		e.ends[i] = uint32(end)
	}
	e.Constants = r.Constants
	e.Until.Store(r.Until)
	e.Asked.Store(r.Asked)
	e.RefreshAt.Store(r.RefreshAt)
	e.Filtered.Store(r.Filtered)
	e.GuardChecked.Store(r.GuardChecked)
	e.usage.Store(usage)
	g.used += uint32(e.size())
	g.live += uint32(e.size())
	return e
}

// memory returns what the segment costs.
func (g *segment) memory() int64 {
	return int64(len(g.data)+allocated(len(g.large[0]))+allocated(len(g.large[1]))) + segmentOverhead
}

// sizeClassEnds has, for each of Go's size classes, the first size that exceeds it. It starts with 1, and ends with infinity.
var sizeClassEnds = sync.OnceValue(func() []float64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs-by-size:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Float64Histogram().Buckets
})

// allocated rounds the size of an object up as Go does: to a size class, or else to whole pages.
func allocated(size int) int {
	const pageBytes = 8 << 10
	ends := sizeClassEnds()
	if i, _ := slices.BinarySearch(ends, float64(size+1)); i < len(ends)-1 {
		return int(ends[i]) - 1
	}
	return (size + pageBytes - 1) / pageBytes * pageBytes
}

// directory finds segments by their numbers, which start at 1. Readers need no lock.
type directory struct {
	segments atomic.Pointer[[]atomic.Pointer[segment]]
	// releases counts the times that numbers became free. A reader that sees the same count before
	// it reads the index and after it has called get has the segment that the index meant.
	releases atomic.Uint64

	// Guarded by the store's lock.
	last uint32
	free []uint32
}

func (d *directory) get(number uint32) *segment {
	if all := d.segments.Load(); all != nil && int(number) < len(*all) {
		return (*all)[number].Load()
	}
	return nil
}

func (d *directory) count() int { return int(d.last) - len(d.free) }

func (d *directory) add(g *segment) {
	if n := len(d.free); n > 0 {
		g.number = d.free[n-1]
		d.free = d.free[:n-1]
	} else {
		d.last++
		g.number = d.last
	}
	if all := d.segments.Load(); all == nil || int(g.number) == len(*all) {
		grown := make([]atomic.Pointer[segment], 2*g.number)
		for number := range g.number {
			grown[number].Store(d.get(number))
		}
		d.segments.Store(&grown)
	}
	(*d.segments.Load())[g.number].Store(g)
}

// release must follow the removal of the segment's entries from the index.
func (d *directory) release(g *segment) {
	d.releases.Add(1)
	(*d.segments.Load())[g.number].Store(nil)
	d.free = append(d.free, g.number)
}

// clear releases all segments.
func (d *directory) clear() {
	d.releases.Add(1)
	d.segments.Store(nil)
	d.last, d.free = 0, nil
}
