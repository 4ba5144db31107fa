// Package bytepool reuses the buffers that values pass through. Allocating a large one costs more than
// filling it, because its pages must be cleared, and it brings the next garbage collection closer.
package bytepool

import (
	"math/bits"
	"sync"
)

// maxClass is the binary logarithm of the largest size that is reused.
const maxClass = 20

// pools[c] holds buffers with a capacity of 2^c bytes.
var pools [maxClass + 1]sync.Pool

// Get returns a buffer of a positive size. It may contain the data of an earlier user.
func Get(size int) *[]byte {
	class := bits.Len(uint(size - 1))
	if class > maxClass {
		return new(make([]byte, size))
	}
	buffer, ok := pools[class].Get().(*[]byte)
	if !ok {
		return new(make([]byte, size, 1<<class))
	}
	*buffer = (*buffer)[:size]
	return buffer
}

// Put offers a buffer for reuse. Nothing may refer to its bytes afterwards.
func Put(buffer *[]byte) {
	size := cap(*buffer)
	if class := bits.TrailingZeros(uint(size)); class <= maxClass && size == 1<<class {
		pools[class].Put(buffer)
	}
}
