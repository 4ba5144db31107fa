package sched

import "time"

// Stopwatch measures the CPU time of a goroutine over a stretch in which it does not block.
type Stopwatch struct {
	wall   time.Time
	thread time.Duration
}

// StartStopwatch starts measuring the calling goroutine.
func StartStopwatch() Stopwatch { return Stopwatch{time.Now(), threadCPUTime()} }

// Elapsed returns the CPU time of the goroutine's thread since the start. It returns the
// wall-clock time if that is unknown, or if the goroutine has evidently moved to another thread.
func (w Stopwatch) Elapsed() time.Duration {
	cpu, wall := threadCPUTime()-w.thread, time.Since(w.wall)
	if cpu <= 0 {
		return wall
	}
	return min(cpu, wall)
}
