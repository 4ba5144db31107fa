// Package budget is the released form of package loadmem, which limits the memory that the loaders of
// one process hold together.
package budget

import (
	"sync/atomic"

	"github.com/cocache/cocache/internal/loadmem"
)

// Budget is a memory limit. A nil Budget is unlimited.
type Budget struct{ memory *loadmem.Budget }

// Entry is a holder of memory that Add has registered. The methods of a nil Entry do nothing.
type Entry struct{ holder *loadmem.Holder }

// New returns a budget of limit bytes. The caller must close it.
func New(limit int64) *Budget { return &Budget{loadmem.New(limit)} }

// Of returns the budget that the engines use. It is nil if b is nil.
func Of(b *Budget) *loadmem.Budget {
	if b == nil {
		return nil
	}
	return b.memory
}

// Unwrap is Of for the service, which cannot import this package. Its result's type is internal.
func (b *Budget) Unwrap() any { return Of(b) }

// SetLimit changes the limit.
func (b *Budget) SetLimit(limit int64) { b.memory.SetLimit(limit) }

// Close stops enforcing the limit.
func (b *Budget) Close() { b.memory.Close() }

// Add registers a holder. size returns the bytes it holds, and reclaim releases whatever
// part of it is idle. Both are called without any lock held, possibly just after Remove.
// Add itself calls size once.
func (b *Budget) Add(size func() int64, reclaim func()) *Entry {
	if b == nil {
		return nil
	}
	var added atomic.Pointer[Entry]
	e := &Entry{b.memory.Add(loadmem.Options{Measure: size, Reclaim: func() bool {
		before := size()
		reclaim()
		added.Load().Update()
		return size() < before
	}})}
	added.Store(e)
	e.Update()
	return e
}

// Exceeded reports whether more than the limit is held. While it is, a pool that already has
// an instance should wait for that one and not create another.
func (b *Budget) Exceeded() bool { return Of(b).Exceeded() }

// Touch marks the holder as recently used.
func (e *Entry) Touch() {
	if e != nil {
		e.holder.Touch()
	}
}

// Update measures the holder now, for example after it has grown.
func (e *Entry) Update() {
	if e != nil {
		e.holder.Measure()
	}
}

// Remove unregisters the holder. It may be called more than once.
func (e *Entry) Remove() {
	if e != nil {
		e.holder.Remove()
	}
}
