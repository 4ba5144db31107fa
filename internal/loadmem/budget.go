// Package loadmem limits the memory that the loaders of one process hold together.
//
// Every Wasm instance, JS worker and compiler is a [Holder]. An instance asks before it grows. A process
// cannot ask, so it is measured, and paused if it has grown without room.
//
// Above the budget's limit, idle holders are closed. Near its [Ceiling], busy ones wait, and are ended if
// that does not help. arbiter.go has those rules.
package loadmem

import (
	"cmp"
	"context"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/sched"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/notice"
)

const (
	// idleInterval is how often idle processes are measured.
	idleInterval = time.Second
	// shortInterval is the least time between two measurements, and the most between two decisions while holders wait.
	shortInterval = 4 * time.Millisecond
	// growthPerSecond is about how fast one core can fill new pages.
	growthPerSecond = 2 << 30
	// minGarbage is the least memory that is worth a garbage collection.
	minGarbage = 4 << 20
)

// Size is an amount of memory, in bytes.
type Size struct {
	// Mapped memory returns to the system when its holder is closed.
	Mapped int64
	// Heap memory belongs to this process's garbage collector.
	Heap int64
}

// total allows for the garbage that a heap has between two collections.
func (s Size) total() int64 { return s.Mapped + 2*s.Heap }

// HeapOf returns the size of a heap that takes so many bytes with its garbage.
func HeapOf(bytes int64) Size { return Size{Heap: bytes / 2} }

// Ceiling is what all holders together may have. Lend and Warn are called without any lock held.
type Ceiling struct {
	// Bytes is 0 if there is no ceiling.
	Bytes int64
	// Unbacked is the part of Bytes that must be borrowed before it is used.
	Unbacked int64
	// Lendable is the most that can be borrowed: for Unbacked, and for a single holder that needs more than all may have.
	Lendable int64
	// Extra can be borrowed beyond Lendable, but not for the new code or the calls of a tenant. The process may not really have it.
	Extra int64
	// IsTenant distinguishes the accounts of tenants from those of the operator. It may be nil if Extra is 0.
	IsTenant func(name string) bool
	// Lend returns when the rest of the process does without so many bytes in total.
	Lend func(bytes int64)
	// Err is the error of a call that does not get its memory.
	Err error
	// Warn receives the tenant that holds the most, if a call has waited for long or is ended.
	Warn func(tenant string, bytes int64)
}

// Budget is the memory of all holders. A nil Budget is unlimited.
type Budget struct {
	exceeded atomic.Bool  // written with mu held
	tight    atomic.Bool  // written by freeMemory
	dormant  atomic.Bool  // no process was busy at the last measurement
	clock    atomic.Int64 // orders the uses of holders
	review   chan struct{}
	tidy     chan struct{}
	warning  notice.Notice
	stop     context.CancelFunc
	wg       sync.WaitGroup

	mu         sync.Mutex // guards the following fields, and those of the holders
	limit      int64
	ceiling    Ceiling
	holders    map[*Holder]struct{}
	processes  map[*Holder]struct{} // the holders that are measured
	held       Size
	heapPeak   int64 // since the heap's free pages were last returned to the system
	nextPeak   int64 // since the last attempt to return them began
	reviewAt   int64 // the use at which the processes must be measured ahead of time
	needed     int64 // of ceiling.Lendable and ceiling.Extra
	neededAt   time.Time
	borrowed   int64 // of needed
	settled    int64 // hardLimit, at the last round without a pending loan
	halfFullAt time.Time
	refused    time.Time // see refuseLate
	waiters    []*waiter
	leader     leader
	owned      map[owner]int64 // by busy holders, at the last round near the ceiling
	share      int64           // of each busy tenant, or 0 if the ceiling is not near
}

// New returns a budget with a limit in bytes, and without a ceiling. The caller must close it.
func New(limit int64) *Budget {
	ctx, stop := context.WithCancel(context.Background())
	b := &Budget{
		limit: limit, review: make(chan struct{}, 1), tidy: make(chan struct{}, 1), stop: stop,
		holders: map[*Holder]struct{}{}, processes: map[*Holder]struct{}{},
	}
	b.wg.Go(func() { b.monitor(ctx) })
	b.wg.Go(func() { wait.Every(ctx, idleInterval, b.tidy, b.freeMemory) })
	return b
}

// SetLimit changes the mapped memory above which idle holders are closed.
func (b *Budget) SetLimit(limit int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.limit = limit
	b.noteChange()
}

// SetCeiling changes the ceiling.
func (b *Budget) SetCeiling(c Ceiling) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ceiling = c
	wait.Notify(b.review)
}

// Close stops enforcing the limits.
func (b *Budget) Close() {
	b.stop()
	b.wg.Wait()
}

// Exceeded reports whether memory is short.
func (b *Budget) Exceeded() bool { return b != nil && b.exceeded.Load() }

// ExceededFor is Exceeded, but near the ceiling it spares a tenant within its share. While it is true, a pool that
// already has an instance should wait for that one, and not create another.
func (b *Budget) ExceededFor(account *sched.Account) bool {
	if !b.Exceeded() {
		return false
	}
	o := owner{tenant: sched.TenantOf(account)}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.owned[o] >= b.share
}

// HeapBytes returns how much of this process's live heap the holders may have had at its last collection.
func (b *Budget) HeapBytes() int64 {
	if b == nil {
		return 0
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.heapPeak
}

// IsTight reports whether the holders have lately had half of what they may have, so that the heap should hold little garbage.
func (b *Budget) IsTight() bool { return b != nil && b.tight.Load() }

// isHalfFull requires mu.
func (b *Budget) isHalfFull() bool {
	return b.ceiling.Bytes > 0 && b.held.total() > b.limitWithoutLoan()/2
}

// used includes the pages that the heap keeps after its holders have released them. It requires mu.
func (b *Budget) used() int64 { return Size{b.held.Mapped, b.heapPeak}.total() }

// garbage is the part of used that a collection would free, if that is worthwhile. It requires mu.
func (b *Budget) garbage() int64 {
	if garbage := b.used() - b.held.total(); garbage >= minGarbage {
		return garbage
	}
	return 0
}

// noteChange wakes the goroutines that have to react. It requires mu.
func (b *Budget) noteChange() {
	exceeded := b.held.Mapped > b.limit || len(b.waiters) > 0
	b.exceeded.Store(exceeded)
	if exceeded || b.isHalfFull() && !b.tight.Load() {
		wait.Notify(b.tidy)
	}
}

// monitor measures the processes and decides who may grow. Nothing in it waits for a holder.
func (b *Budget) monitor(ctx context.Context) {
	var measured, measuredAll time.Time
	for interval := idleInterval; wait.Pause(ctx, interval, b.review); {
		if now := time.Now(); now.Sub(measured) >= shortInterval {
			all := now.Sub(measuredAll) >= idleInterval
			if all {
				measuredAll = now
			}
			measured = now
			b.measure(all)
		}
		b.mu.Lock()
		actions := b.decide()
		interval = b.nextInterval()
		b.mu.Unlock()
		for _, act := range actions {
			act()
		}
	}
}

// measure measures all processes, or those that have been busy since their last measurement.
func (b *Budget) measure(all bool) {
	b.mu.Lock()
	processes := slices.Collect(maps.Keys(b.processes))
	b.mu.Unlock()
	for _, h := range processes {
		if periods := h.periods.Load(); all || h.isBusy() || periods != h.idleAfter {
			if !h.isBusy() {
				h.idleAfter = periods
			}
			h.Measure()
		}
	}
}

// nextInterval is the time in which the busy processes could take half of the room below the ceiling. Holders that
// ask can take the other half before they cause a measurement. It requires mu.
func (b *Budget) nextInterval() time.Duration {
	b.dormant.Store(true) // before the count, so that a process that becomes busy after it wakes the monitor
	active := 0
	for h := range b.processes {
		if h.isBusy() || h.periods.Load() != h.idleAfter {
			active++
		}
	}
	room := (b.hardLimit() - b.used()) / 2
	b.reviewAt = b.used() + room
	b.dormant.Store(active == 0)
	switch {
	case len(b.waiters) > 0:
		return shortInterval
	case active == 0 || b.ceiling.Bytes == 0:
		return idleInterval
	}
	seconds := min(float64(room)/growthPerSecond/float64(runtime.GOMAXPROCS(0)), idleInterval.Seconds())
	return max(time.Duration(seconds*float64(time.Second)), shortInterval)
}

// freeMemory does the work that may take long: it closes idle holders, collects garbage, and borrows.
func (b *Budget) freeMemory() {
	b.closeIdle()

	b.mu.Lock()
	if b.isHalfFull() {
		b.halfFullAt = time.Now()
	}
	isTight := time.Since(b.halfFullAt) < calmTime
	wasTight := b.tight.Swap(isTight)
	isGarbageInTheWay := b.garbage() > 0 && (len(b.waiters) > 0 || wasTight && !isTight)
	collects := isTight && !wasTight || isGarbageInTheWay
	if time.Since(b.neededAt) >= calmTime {
		b.needed = 0
	}
	b.nextPeak = b.held.Heap
	lend, needed := b.ceiling.Lend, b.needed
	lends := needed != b.borrowed
	b.borrowed = min(b.borrowed, needed)
	b.mu.Unlock()
	if lends {
		lend(needed)
	}
	if collects {
		debug.FreeOSMemory()
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.borrowed = needed
	if lends || collects {
		wait.Notify(b.review)
	}
	if collects {
		b.heapPeak = b.nextPeak
	}
}

// closeIdle closes idle holders, least recently used first, until the limit holds and the waiters have room.
func (b *Budget) closeIdle() {
	type candidate struct {
		*Holder
		lastUsed int64
		size     int64
	}
	var candidates []candidate
	b.mu.Lock()
	excess := b.held.Mapped - b.limit
	if len(b.waiters) > 0 || b.ceiling.Bytes > 0 && b.used() > b.hardLimit() {
		wanted := b.used() - b.garbage()
		for _, w := range b.waiters {
			wanted += w.size.total()
		}
		excess = max(excess, wanted-b.commonLimit())
	}
	if excess > 0 {
		for h := range b.holders {
			candidates = append(candidates, candidate{h, h.lastUsed.Load(), h.size.total()})
		}
	}
	b.mu.Unlock()
	slices.SortFunc(candidates, func(x, y candidate) int { return cmp.Compare(x.lastUsed, y.lastUsed) })
	for _, c := range candidates {
		if excess <= 0 {
			break
		}
		if c.options.Reclaim != nil && c.options.Reclaim() {
			excess -= c.size
		}
	}
}
