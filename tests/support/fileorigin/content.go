package fileorigin

import (
	"bytes"
	"encoding/binary"
	"io"
)

// Content is bytes that are computed from their position, so a file of any size takes no memory. They do not
// compress, and differ between seeds and between positions.
type Content struct {
	Seed uint32
	Size int64
}

// Reader returns a new reader of the whole content.
func (c Content) Reader() *io.SectionReader { return io.NewSectionReader(endless(c.Seed), 0, c.Size) }

// Has reports whether the content has data at that offset.
func (c Content) Has(offset int64, data []byte) bool {
	want := make([]byte, len(data))
	n, _ := c.Reader().ReadAt(want, offset) // it only fails by being short
	return bytes.Equal(want[:n], data)
}

// Is reports whether body is the whole content.
func (c Content) Is(body string) bool { return int64(len(body)) == c.Size && c.Has(0, []byte(body)) }

// endless is the bytes of a seed.
type endless uint32

func (e endless) ReadAt(p []byte, offset int64) (int, error) {
	for done := 0; done < len(p); {
		position := uint64(offset) + uint64(done)
		word := (uint64(e)<<32 + position/8) * 0x9e3779b97f4a7c15
		word = (word ^ word>>32) * 0xbf58476d1ce4e5b9
		word ^= word >> 32
		if position%8 == 0 && len(p)-done >= 8 {
			binary.LittleEndian.PutUint64(p[done:], word)
			done += 8
		} else {
			p[done] = byte(word >> (position % 8 * 8))
			done++
		}
	}
	return len(p), nil
}
