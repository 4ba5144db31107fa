package download

import (
	"sync"

	"github.com/cocache/cocache/internal/buffers"
)

// smallWindow is enough for a slow stream or a sole reader, and needs no room in the budget.
const smallWindow = 32 << 10

var partBuffers = sync.Pool{New: func() any { return new([partBytes]byte) }}

// window is a ring buffer with the bytes of a body from start to end. Its size is 0 or a power of two, so a
// part that fits is contiguous.
type window struct {
	share      buffers.Share
	data       []byte
	start, end int64
}

func (w *window) size() int64   { return int64(len(w.data)) }
func (w *window) isFull() bool  { return w.end-w.start == w.size() }
func (w *window) isEmpty() bool { return w.end == w.start }

// span returns the memory for the bytes from offset to end, or for as many of them as are contiguous.
func (w *window) span(offset, end int64) []byte {
	at := offset % w.size()
	return w.data[at : at+min(w.size()-at, end-offset)]
}

// grow takes the next size, up to limit. It reports false if there is none, or if the budget has no room.
func (w *window) grow(limit int64, claim buffers.Claim) bool {
	next := *w
	switch {
	case w.size() >= limit:
		return false
	case w.size() == 0:
		next.data = make([]byte, smallWindow)
	case w.size() == smallWindow && w.share.Take(partBytes, claim):
		buffer, _ := partBuffers.Get().(*[partBytes]byte)
		next.data = buffer[:]
	case w.size() > smallWindow && w.share.Take(2*w.size(), claim):
		next.data = make([]byte, 2*w.size())
	default:
		return false
	}
	for offset := w.start; offset < w.end; {
		offset += int64(copy(next.span(offset, w.end), w.span(offset, w.end)))
	}
	w.free()
	w.data = next.data
	return true
}

// free returns the memory. The window must be empty, or have no readers.
func (w *window) free() {
	if w.size() > smallWindow {
		w.share.Release(w.size())
	}
	if w.size() == partBytes {
		partBuffers.Put((*[partBytes]byte)(w.data))
	}
	w.data = nil
}
