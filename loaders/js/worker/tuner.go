package worker

import (
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

const (
	// quietGCPercent keeps the heap of a worker with few calls close to what is live.
	quietGCPercent = 25
	// busyGCPercent makes collections rare. The memory limit bounds the heap.
	busyGCPercent = 400
	// A worker is busy once busyCycles collections have run within busyWindow.
	busyCycles = 4
	busyWindow = 100 * time.Millisecond
	// trimDelay is the time without a collection after which a worker is quiet again.
	trimDelay = 2 * time.Second
)

// tuner adapts the Go runtime to a worker's load. Most of several hundred workers are nearly idle.
// A large heap in each would be mostly garbage, and each processor has threads and memory caches
// of its own. A worker gets both only while it allocates quickly or computes.
type tuner struct {
	mu          sync.Mutex // guards the following fields
	cycles      [busyCycles - 1]time.Time
	shared      bool
	memoryLimit int64
	busy        bool
	trimming    bool // the timer is set
	timer       *time.Timer
}

func newTuner() *tuner {
	t := &tuner{memoryLimit: math.MaxInt64}
	t.apply()
	t.awaitCycle()
	return t
}

// apply requires mu.
func (t *tuner) apply() {
	percent, procs := quietGCPercent, 1
	if t.busy {
		percent = busyGCPercent
	}
	if t.busy || t.shared { // one script's turn must not delay another's messages
		procs = processors
	}
	debug.SetGCPercent(percent)
	runtime.GOMAXPROCS(procs)
}

// share makes the worker a shared one.
func (t *tuner) share() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.shared = true
	t.apply()
}

// setMemoryLimit sets where the collector starts to do all it can.
func (t *tuner) setMemoryLimit(bytes int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.memoryLimit = bytes
	t.applyMemoryLimit()
}

// applyMemoryLimit keeps a shared worker's limit above the live heap. Otherwise one script could
// slow down all others by holding just enough memory to keep the collector running. The caller
// holds mu.
func (t *tuner) applyMemoryLimit() {
	limit := t.memoryLimit
	if t.shared {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		limit = max(limit, int64(live[0].Value.Uint64())+margin)
	}
	debug.SetMemoryLimit(limit)
}

// awaitCycle has the next collection call collected.
func (t *tuner) awaitCycle() { runtime.AddCleanup(new(*byte), (*tuner).collected, t) }

func (t *tuner) collected() {
	exitIfOverLimit() // every large allocation starts a collection
	t.awaitCycle()
	t.mu.Lock()
	if t.shared {
		t.applyMemoryLimit()
	}
	busy := t.busy || time.Since(t.cycles[0]) < busyWindow
	copy(t.cycles[:], t.cycles[1:])
	t.cycles[len(t.cycles)-1] = time.Now()
	t.mu.Unlock()
	if busy {
		t.wake()
	}
}

// wake makes the worker busy for at least trimDelay.
func (t *tuner) wake() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.busy {
		t.busy = true
		t.apply()
	}
	t.postponeTrim()
}

// trimSoon makes sure that memory which has become unused returns to the system.
func (t *tuner) trimSoon() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.trimming {
		t.postponeTrim()
	}
}

// postponeTrim requires mu.
func (t *tuner) postponeTrim() {
	if t.trimming = true; t.timer == nil {
		t.timer = time.AfterFunc(trimDelay, t.trim)
	} else {
		t.timer.Reset(trimDelay)
	}
}

func (t *tuner) trim() {
	t.mu.Lock()
	t.busy, t.trimming = false, false
	t.apply()
	t.mu.Unlock()
	debug.FreeOSMemory()
}
