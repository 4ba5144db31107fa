package sched

import (
	"runtime"
	"time"
)

// Stopwatch measures the CPU time of a goroutine. It reads the clock of the goroutine's thread,
// and therefore keeps the goroutine on that thread while it runs. It should be stopped before the
// goroutine blocks, and must be stopped before it exits. The zero Stopwatch is stopped.
type Stopwatch struct {
	running bool
	began   time.Duration
	beganAt time.Time
}

// shortStretch is the time up to which a goroutine counts as having run without interruption. That
// saves a system call, and errs by less than this.
const shortStretch = 100 * time.Microsecond

// Start starts measuring the calling goroutine, unless the stopwatch is running.
func (w *Stopwatch) Start() {
	if !w.running {
		runtime.LockOSThread()
		w.running, w.began = true, threadCPUTime()
		w.beganAt = time.Now()
	}
}

// Stop returns the CPU time since Start, or 0 if the stopwatch is not running. It must be called
// by the same goroutine.
func (w *Stopwatch) Stop() time.Duration {
	if !w.running {
		return 0
	}
	defer runtime.UnlockOSThread()
	w.running = false
	if elapsed := time.Since(w.beganAt); 0 < elapsed && elapsed < shortStretch {
		return elapsed
	}
	return threadCPUTime() - w.began
}
