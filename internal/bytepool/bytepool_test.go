package bytepool

import "testing"

func TestBuffersHaveTheRequestedSize(t *testing.T) {
	for _, capacity := range []int{0, 3, 1000, 1536} { // a caller may have replaced its buffer
		Put(new(make([]byte, capacity)))
	}
	for _, size := range []int{1, 2, 3, 4, 511, 512, 1000, 1024, 1025, 2048, 1 << maxClass, 1<<maxClass + 1} {
		buffer := Get(size)
		if len(*buffer) != size || cap(*buffer) >= 2*size {
			t.Errorf("Get(%d) has length %d and capacity %d", size, len(*buffer), cap(*buffer))
		}
		Put(buffer)
	}
}
