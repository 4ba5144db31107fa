package worker

import (
	"runtime"
	"runtime/debug"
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
	mu              sync.Mutex // guards the following fields
	cycles          [busyCycles - 1]time.Time
	quietProcessors int
	busy            bool
	trimming        bool // the timer is set
	timer           *time.Timer
}

func newTuner() *tuner {
	t := &tuner{quietProcessors: 1}
	t.apply()
	t.awaitCycle()
	return t
}

// apply requires mu.
func (t *tuner) apply() {
	percent, procs := quietGCPercent, t.quietProcessors
	if t.busy {
		percent, procs = busyGCPercent, processors
	}
	debug.SetGCPercent(percent)
	runtime.GOMAXPROCS(procs)
}

// keepProcessors is for a shared worker, where one script's turn must not delay another's messages.
func (t *tuner) keepProcessors() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.quietProcessors = processors
	t.apply()
}

// awaitCycle has the next collection call collected.
func (t *tuner) awaitCycle() { runtime.AddCleanup(new(*byte), (*tuner).collected, t) }

func (t *tuner) collected() {
	exitIfOverLimit() // every large allocation starts a collection
	t.awaitCycle()
	t.mu.Lock()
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
