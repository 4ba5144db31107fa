// Package striped has a counter for hot paths, which goroutines on different cores update without contending.
package striped

import (
	"sync/atomic"
	"unsafe"
)

const stripeBits = 5

// Counter only grows. Each stripe has its own CPU cache line.
type Counter [1 << stripeBits]struct {
	n atomic.Uint64
	_ [56]byte
}

// Add picks the stripe by hashing the goroutine's stack address: a random choice would move every
// cache line between all cores.
func (c *Counter) Add(n uint64) {
	var local byte
	stack := uint64(uintptr(unsafe.Pointer(&local))) >> 11 // stacks are at least 2 KiB
	c[stack*0x9e3779b97f4a7c15>>(64-stripeBits)].n.Add(n)
}

// Load returns the total.
func (c *Counter) Load() (total uint64) {
	for i := range c {
		total += c[i].n.Load()
	}
	return total
}
