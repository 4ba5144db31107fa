// Package budget limits the memory that the loaders of one process hold together.
//
// Each engine registers what it holds. When the total exceeds the limit, the budget
// releases idle instances, least recently used first. It never interrupts a call: if busy
// instances alone exceed the limit, pools stop growing until there is room again.
package budget

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/wait"
)

// interval is how often the holders are measured.
const interval = time.Second

// Budget is a memory limit. A nil Budget is unlimited.
type Budget struct {
	limit atomic.Int64
	used  atomic.Int64 // the sum of the entries' sizes; written with mu held
	clock atomic.Int64 // orders the uses of entries
	check chan struct{}
	stop  context.CancelFunc
	wg    sync.WaitGroup

	mu      sync.Mutex
	entries map[*Entry]int64 // guarded by mu; the last measured size of each
}

// Entry is a registered holder of memory, such as a worker or a pool of instances.
// The methods of a nil Entry do nothing.
type Entry struct {
	budget   *Budget
	size     func() int64
	reclaim  func()
	lastUsed atomic.Int64
}

// New returns a budget of limit bytes. The caller must close it.
func New(limit int64) *Budget {
	ctx, stop := context.WithCancel(context.Background())
	b := &Budget{check: make(chan struct{}, 1), stop: stop, entries: map[*Entry]int64{}}
	b.limit.Store(limit)
	b.wg.Go(func() { b.enforce(ctx) })
	return b
}

// SetLimit changes the limit.
func (b *Budget) SetLimit(limit int64) { b.limit.Store(limit) }

// Close stops enforcing the limit.
func (b *Budget) Close() {
	b.stop()
	b.wg.Wait()
}

// Add registers a holder. size returns the bytes it holds, and reclaim releases whatever
// part of it is idle. Both are called without any lock held, possibly just after Remove.
// Add itself calls size once.
func (b *Budget) Add(size func() int64, reclaim func()) *Entry {
	if b == nil {
		return nil
	}
	e := &Entry{budget: b, size: size, reclaim: reclaim}
	e.Touch()
	b.mu.Lock()
	b.entries[e] = 0
	b.mu.Unlock()
	e.Update()
	return e
}

// Exceeded reports whether more than the limit is held. While it is, a pool that already has
// an instance should wait for that one and not create another.
func (b *Budget) Exceeded() bool { return b != nil && b.used.Load() > b.limit.Load() }

// Touch marks the holder as recently used.
func (e *Entry) Touch() {
	if e != nil {
		e.lastUsed.Store(e.budget.clock.Add(1))
	}
}

// Update measures the holder now, for example after it has grown.
func (e *Entry) Update() {
	if e == nil {
		return
	}
	if e.measure(); e.budget.Exceeded() {
		wait.Notify(e.budget.check)
	}
}

// Remove unregisters the holder. It may be called more than once.
func (e *Entry) Remove() {
	if e == nil {
		return
	}
	b := e.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used.Add(-b.entries[e])
	delete(b.entries, e)
}

func (e *Entry) measure() {
	b, size := e.budget, e.size()
	b.mu.Lock()
	defer b.mu.Unlock()
	if old, ok := b.entries[e]; ok {
		b.entries[e] = size
		b.used.Add(size - old)
	}
}

func (b *Budget) enforce(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-b.check:
		case <-tick.C:
			for _, e := range b.oldestFirst() {
				e.measure()
			}
		}
		for _, e := range b.oldestFirst() {
			if !b.Exceeded() {
				break
			}
			e.reclaim()
			e.measure()
		}
	}
}

func (b *Budget) oldestFirst() []*Entry {
	b.mu.Lock()
	lastUsed := make(map[*Entry]int64, len(b.entries))
	for e := range b.entries {
		lastUsed[e] = e.lastUsed.Load()
	}
	b.mu.Unlock()
	return slices.SortedFunc(maps.Keys(lastUsed), func(x, y *Entry) int { return cmp.Compare(lastUsed[x], lastUsed[y]) })
}
