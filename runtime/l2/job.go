package l2

import (
	"sync"
	"sync/atomic"
	"time"
)

// job runs a function in the background on request, one run at a time. It has no goroutine between runs.
type job struct {
	// run returns the time that must pass before it starts again. It should end early if the job is closed.
	run func() (rest time.Duration)

	scheduled atomic.Bool // written with mu held; a run that has begun does not count
	closed    atomic.Bool // written with mu held
	done      sync.WaitGroup

	mu        sync.Mutex
	timer     *time.Timer // guarded by mu; nil until it is needed
	running   bool        // guarded by mu
	due, rest time.Time   // guarded by mu; no run starts before either
}

// schedule makes a run start within the delay, or else when the previous one has had its rest.
func (j *job) schedule(delay time.Duration) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if due := time.Now().Add(delay); !j.scheduled.Load() || due.Before(j.due) {
		j.due = due
		j.scheduled.Store(true)
		j.setTimer()
	}
}

// scheduleOnce is schedule, but takes no lock if any run is scheduled.
func (j *job) scheduleOnce(delay time.Duration) {
	if !j.scheduled.Load() {
		j.schedule(delay)
	}
}

// setTimer needs mu to be held.
func (j *job) setTimer() {
	switch delay := max(time.Until(j.due), time.Until(j.rest)); {
	case j.running, j.closed.Load(), !j.scheduled.Load():
	case j.timer == nil:
		j.timer = time.AfterFunc(delay, j.start)
	default:
		j.timer.Reset(delay)
	}
}

func (j *job) start() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.running || j.closed.Load() || !j.scheduled.Swap(false) {
		return
	}
	j.running = true
	j.done.Add(1)
	defer j.done.Done()
	j.mu.Unlock()
	rest := j.run()
	j.mu.Lock()
	j.running = false
	j.rest = time.Now().Add(rest)
	j.setTimer()
}

// close waits for a run to end, and prevents further ones.
func (j *job) close() {
	j.mu.Lock()
	j.closed.Store(true)
	if j.timer != nil {
		j.timer.Stop()
	}
	j.mu.Unlock()
	j.done.Wait()
}
