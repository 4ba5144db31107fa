package gate

import (
	"cmp"
	"encoding/binary"
	"slices"
)

type dataSegment struct {
	head   []byte // flags and place, written anew
	offset int64  // negative unless the head says it in the plainest way
	bytes  []byte
}

// readData may be called repeatedly.
func (m *module) readData() ([]dataSegment, error) {
	r := &reader{data: []byte{0}}
	if m.data != nil {
		*r = *m.data
	}
	n := r.count(2, "data segments", maxSegments)
	if m.dataCount != nil && int64(n) != int64(*m.dataCount) {
		r.failf("the module declares %d data segments but contains %d", *m.dataCount, n)
	}
	segments := make([]dataSegment, 0, n)
	for len(segments) < n && r.err == nil {
		flags := r.flags(hasIndex)
		head := []byte{flags}
		if flags&notActive == 0 {
			head = m.place(r, head, flags, m.memories(), "memory")
		}
		segments = append(segments, dataSegment{head, offsetIn(head), slices.Clip(r.bytes(int(r.u32())))})
	}
	return segments, r.end()
}

func (m *module) rewriteData() ([]byte, error) {
	segments, err := m.readData()
	if m.data != nil && m.dataCount == nil { // else instructions may name them by their numbers
		segments = joined(segments, len(m.data.data))
	}
	m.writtenSegments = len(segments)
	out := binary.AppendUvarint(nil, uint64(len(segments)))
	for _, s := range segments {
		out = append(binary.AppendUvarint(append(out, s.head...), uint64(len(s.bytes))), s.bytes...)
	}
	return out, err
}

// longestGap is well under a page, so that filling one touches no page that its two segments do not.
const longestGap = 512

// joined fills short gaps between segments with the zeros that a new memory has there, at most so many
// in all. Go's linker begins a new segment after every eight zeros, and the engine evaluates each one's offset
// for every instance. They are left as they are if any overlap, for then their order counts.
func joined(segments []dataSegment, zeros int) []dataSegment {
	var fewer []dataSegment
	var end int64
	byOffset := func(a, b dataSegment) int { return cmp.Compare(a.offset, b.offset) }
	for _, s := range slices.SortedFunc(slices.Values(segments), byOffset) {
		switch gap := s.offset - end; {
		case gap < 0:
			return segments
		case len(fewer) == 0 || gap > int64(min(longestGap, zeros)):
			fewer = append(fewer, s)
		default:
			last := &fewer[len(fewer)-1]
			last.bytes = append(append(last.bytes, make([]byte, gap)...), s.bytes...)
			zeros -= int(gap)
		}
		end = s.offset + int64(len(s.bytes))
	}
	return fewer
}

func offsetIn(head []byte) int64 {
	r := reader{data: head}
	if r.byte() != 0 || opcode(r.byte()) != opI32Const {
		return -1
	}
	if offset := r.signed(32); opcode(r.byte()) == opEnd {
		return offset
	}
	return -1
}
