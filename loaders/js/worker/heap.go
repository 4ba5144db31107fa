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
	busyWindow = 150 * time.Millisecond
	// trimDelay is the time without a collection after which a worker is quiet again.
	trimDelay = 2 * time.Second
)

// heapTuner trades memory for CPU time only while a worker allocates quickly. Most of several
// hundred workers are nearly idle, and a large heap in each would be mostly garbage.
type heapTuner struct {
	mu       sync.Mutex // guards the following fields
	cycles   [busyCycles - 1]time.Time
	busy     bool
	trimming bool // the timer is set
	timer    *time.Timer
}

func newHeapTuner() *heapTuner {
	t := &heapTuner{}
	debug.SetGCPercent(quietGCPercent)
	t.awaitCycle()
	return t
}

// awaitCycle has the next collection call collected.
func (t *heapTuner) awaitCycle() { runtime.AddCleanup(new(*byte), (*heapTuner).collected, t) }

func (t *heapTuner) collected() {
	exitIfOverLimit() // every large allocation starts a collection
	t.mu.Lock()
	defer t.mu.Unlock()
	defer t.awaitCycle()
	if !t.busy && time.Since(t.cycles[0]) < busyWindow {
		t.busy = true
		debug.SetGCPercent(busyGCPercent)
	}
	copy(t.cycles[:], t.cycles[1:])
	if t.cycles[len(t.cycles)-1] = time.Now(); t.busy {
		t.postponeTrim()
	}
}

// trimSoon makes sure that memory which has become unused returns to the system.
func (t *heapTuner) trimSoon() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.trimming {
		t.postponeTrim()
	}
}

// postponeTrim requires mu.
func (t *heapTuner) postponeTrim() {
	if t.trimming = true; t.timer == nil {
		t.timer = time.AfterFunc(trimDelay, t.trim)
	} else {
		t.timer.Reset(trimDelay)
	}
}

func (t *heapTuner) trim() {
	t.mu.Lock()
	t.busy, t.trimming = false, false
	debug.SetGCPercent(quietGCPercent)
	t.mu.Unlock()
	debug.FreeOSMemory()
}
