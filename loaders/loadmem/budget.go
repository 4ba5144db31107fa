// Package loadmem keeps a process and its children below a memory ceiling.
//
// The whole is measured, so that memory which nobody counts is covered too. What can grow faster than measurements
// follow is also a [Holder]: every Wasm instance, JS worker and compiler, and the requests of each owner. An instance or
// a request asks before it grows. A process asks just after it has grown, or is measured, and is paused if there is no room.
//
// As memory gets short, the [Host] first gives up its cached values, and then idle holders are closed (reclaim.go).
// After that, busy holders wait (arbiter.go), and are ended if that does not help (refusal.go).
package loadmem

import (
	"context"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/sched"
)

const (
	// idleInterval is how often idle processes are measured.
	idleInterval = time.Second
	// hostInterval is the least time between two measurements while no process is busy and nobody waits.
	hostInterval = 50 * time.Millisecond
	// shortInterval is the least time between two measurements, and the most between two decisions while holders wait.
	shortInterval = 4 * time.Millisecond
	// crowd is the number of waiters from which each gets no round of its own. A monitor that never rests would be
	// preempted, and then queue behind all other goroutines.
	crowd = 64
	// growthPerSecond is about how fast one core can fill new pages.
	growthPerSecond = 2 << 30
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

// Ceiling is what the process and its children may have together.
type Ceiling struct {
	// Bytes is 0 if there is no ceiling.
	Bytes int64
	// Reserve is the part of Bytes that lets running work finish, and keeps owners with small needs going.
	Reserve int64
	// Margin is how much sooner large instances and processes wait, so that one of them can finish.
	Margin int64
	// Host may be nil. Only the holders count then.
	Host Host
	// Err is the error of a call or request that does not get its memory.
	Err error
	// Warn receives the owner that holds the most, if work has waited for long or is refused. No lock is held.
	Warn func(tenant string, bytes int64)
}

// Budget is the memory of a process and its children. A nil Budget is unlimited.
type Budget struct {
	exceeded atomic.Bool  // written with mu held
	level    atomic.Int32 // a Level; written by the monitor
	dormant  atomic.Bool  // no process was busy at the last measurement
	clock    atomic.Int64 // orders the uses of holders
	requests sync.Map     // *requests by tenant; written with mu held
	review   chan struct{}
	tidy     chan struct{}
	warning  notice.Notice
	stop     context.CancelFunc
	wg       sync.WaitGroup

	admitting  sync.Mutex   // see lockAfterMonitor
	notResumed atomic.Int64 // the part of unseen whose requests have not run since their grant

	mu         sync.Mutex // guards the following fields, and those of the holders
	limit      int64
	isStrict   bool     // see SetLimit
	isBlocked  bool     // the last round has left a waiter, or the ceiling exceeded
	recent     [2]int64 // clock, at the last two measurements of all processes
	ceiling    Ceiling
	usage      Usage // at the last measurement
	holders    map[*Holder]struct{}
	processes  map[*Holder]struct{} // the holders that are measured
	held       Size
	inChildren int64     // the part of held.Mapped that is in other processes
	inPlugins  int64     // see Options.Plugin; not part of held
	unseen     int64     // see unseenBytes
	fading     int64     // the part of unseen whose requests were running at the last measurement
	reviewAt   int64     // the use at which everything must be measured ahead of time
	refused    time.Time // see refuseLate
	deadlocked time.Time // see breakDeadlock
	warnings   []func()  // for the monitor to call
	waiters    []*waiter
	leader     leader
	owned      map[owner]int64 // by busy holders, at the last round near the ceiling
	share      int64           // of each busy owner, or 0 if the ceiling is not near
}

// New returns a budget with a strict limit as for SetLimit, and without a ceiling. The caller must close it.
func New(limit int64) *Budget {
	ctx, stop := context.WithCancel(context.Background())
	b := &Budget{
		limit: limit, isStrict: true, review: make(chan struct{}, 1), tidy: make(chan struct{}, 1), stop: stop,
		holders: map[*Holder]struct{}{}, processes: map[*Holder]struct{}{},
	}
	b.wg.Go(func() { b.monitor(ctx) })
	b.wg.Go(func() { wait.Every(ctx, idleInterval, b.tidy, b.reclaim) })
	return b
}

// SetLimit changes the holders' mapped memory above which idle ones are closed, however much room there is.
// Unless it is strict, that spares those that were used in the last second or two.
func (b *Budget) SetLimit(limit int64, isStrict bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.limit, b.isStrict = limit, isStrict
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

// Level says how short memory is.
type Level int32

// The levels.
const (
	// Ample memory may be full of cached values.
	Ample Level = iota
	// Short means that cached values have nothing more to give.
	Short
	// Exhausted means that the ceiling is exceeded.
	Exhausted
)

// Level returns the level at the last measurement.
func (b *Budget) Level() Level {
	if b == nil {
		return Ample
	}
	return Level(b.level.Load())
}

// Exceeded reports whether holders wait, or have more than the limit.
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
	return b.share == 0 || b.owned[o] >= max(b.share, smallLoad)
}

// noteChange wakes the goroutine that closes idle holders. It requires mu.
func (b *Budget) noteChange() {
	exceeded := b.held.Mapped > b.limit || len(b.waiters) > 0
	b.exceeded.Store(exceeded)
	if exceeded {
		wait.Notify(b.tidy)
	}
}

// monitor measures, and decides who may grow. Nothing in it waits for a holder. It takes the lock only twice in a round,
// because on a busy machine every wait lets the processes grow for many milliseconds.
func (b *Budget) monitor(ctx context.Context) {
	var measured, measuredAll time.Time
	for interval := idleInterval; wait.Pause(ctx, interval, b.review); {
		record := func() {}
		if now := time.Now(); now.Sub(measured) >= shortInterval {
			all := now.Sub(measuredAll) >= idleInterval
			if all {
				measuredAll = now
			}
			measured, record = now, b.measure(all)
		}
		b.mu.Lock()
		record()
		actions := b.decide()
		interval = b.nextInterval()
		isCrowded := len(b.waiters) > crowd
		b.mu.Unlock()
		for _, act := range actions {
			act()
		}
		wait.Notify(b.tidy)
		if isCrowded {
			time.Sleep(shortInterval)
		}
	}
}

// measure measures the host, and either all processes or those that have been busy since their last measurement.
// record requires mu.
func (b *Budget) measure(all bool) (record func()) {
	b.mu.Lock()
	b.countRequests(all)
	if all {
		b.recent = [2]int64{b.recent[1], b.clock.Load()}
	}
	processes := slices.Collect(maps.Keys(b.processes))
	host, inHost := b.ceiling.Host, Size{b.held.Mapped - b.inChildren, b.held.Heap}
	b.mu.Unlock()
	var usage Usage
	if host != nil {
		usage = host.Measure(inHost)
	}
	sizes := map[*Holder]int64{}
	for _, h := range processes {
		if periods := h.periods.Load(); all || h.options.Plugin || h.isBusy() || periods != h.idleAfter {
			if !h.isBusy() {
				h.idleAfter = periods
			}
			sizes[h] = h.options.Measure()
		}
	}
	return func() {
		b.usage = usage
		for h, bytes := range sizes {
			h.setMeasured(bytes)
		}
	}
}

// nextInterval is the time in which the room below the ceiling could be filled. It requires mu.
func (b *Budget) nextInterval() time.Duration {
	b.dormant.Store(true) // before the count, so that a process that becomes busy after it wakes the monitor
	active := 0
	for h := range b.processes {
		if h.isBusy() || h.periods.Load() != h.idleAfter {
			active++
		}
	}
	b.dormant.Store(active == 0)
	room := b.ceiling.Bytes - b.used()
	b.reviewAt = b.used() + room/4
	switch {
	case len(b.waiters) > 0 || b.unseen > 0:
		return shortInterval
	case b.ceiling.Bytes == 0:
		return idleInterval
	}
	cores := min(max(active, 1), runtime.GOMAXPROCS(0))
	seconds := min(float64(room)/growthPerSecond/float64(cores), idleInterval.Seconds())
	least := shortInterval
	if active == 0 {
		least = hostInterval
	}
	return max(time.Duration(seconds*float64(time.Second)), least)
}
