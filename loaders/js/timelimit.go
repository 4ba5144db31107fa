package js

import (
	"context"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/loaders/js/worker"
)

// maxExtensions is how often an attempt gets its timeout again. The total equals the time that
// maxAttempts would take.
const maxExtensions = maxAttempts - 1

// timeLimit is the context of an attempt. It ends at the timeout, unless the namespace was
// overloaded during that period. Then the attempt continues for another period, because running it
// again would repeat its requests when there is already too much to do. A period in which the
// attempt itself waited for response buffers is like time in the queue, and does not count. Neither
// does the time in which its worker was paused or had stopped itself, it waited for memory, or older calls delayed it.
//
// A context that is derived from it reports the timeout only through context.Cause.
type timeLimit struct {
	lazyctx.Context
	loader  *single
	attempt *attempt

	mu         sync.Mutex    // guards the following fields; the pool's mutex is taken first
	waits      int64         // bodyLimiter.waits when the current period began
	overloads  int           // pool.overloads when it began
	queued     bool          // the attempt was waiting for buffers when it began
	memoryWait time.Duration // attempt.memoryWait when it began
	stops      worker.StopCredit
	extended   bool
	extensions int  // those that count
	overloaded bool // the time ran out although the overload continued
}

// startLimit begins the first period, which is shorter than the timeout by spent.
func (l *single) startLimit(ctx context.Context, a *attempt, spent time.Duration) *timeLimit {
	t, period := &a.limit, l.spec.Timeout-spent
	t.Begin(ctx)
	t.loader, t.attempt = l, a
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waits, t.overloads = a.bodies.waits, a.overload
	t.memoryWait = a.memoryWait()
	if a.seat.holder() != nil { // otherwise no worker stops itself
		t.stops = a.seat.worker.StopCredit()
	}
	t.beginPeriod(period)
	return t
}

func (t *timeLimit) beginPeriod(d time.Duration) { t.SetDeadline(time.Now().Add(d), t.endPeriod) }

func (t *timeLimit) endPeriod() {
	if t.makeUpForPauses() {
		return
	}
	if !t.extend() {
		t.Cancel(context.DeadlineExceeded)
	} else if t.loader.extended.Due() {
		t.loader.spec.Capabilities.Log.WarnContext(t,
			"a call continues beyond loader.limits.timeout, because too many calls are reading large responses or computing at once")
	}
}

// makeUpForPauses adds the time in which the attempt or its worker had to wait for the CPU or for memory, if there was any.
func (t *timeLimit) makeUpForPauses() bool {
	paused := t.attempt.task.TakePausedTime()
	t.mu.Lock()
	defer t.mu.Unlock()
	memoryWait := t.attempt.memoryWait()
	paused += memoryWait - t.memoryWait
	t.memoryWait = memoryWait
	if paused == 0 { // only now, or a stopped worker would get advances during its wait for memory
		paused = t.stops.Take()
	}
	if paused == 0 || t.Err() != nil {
		return false
	}
	t.beginPeriod(paused)
	return true
}

// memoryWait grows while the attempt's worker or one of its responses waits for memory.
func (a *attempt) memoryWait() time.Duration {
	return a.seat.holder().Waited() + a.bodies.holder.Load().Waited()
}

func (t *timeLimit) extend() bool {
	l, a := t.loader, t.attempt
	l.pool.mu.Lock()
	defer l.pool.mu.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	// A starved attempt without requests is run again instead, among fewer calls.
	starved := a.fetched.Load() && !a.isolated && (l.pool.overloads != t.overloads || a.lagging())
	if t.Err() != nil || !starved && !l.bodies.congestedSince(t.waits) {
		return false
	}
	wasQueued := t.queued
	if t.queued = a.bodies.waiting.Load(); !t.queued && !wasQueued {
		if t.overloaded = t.extensions == maxExtensions; t.overloaded {
			return false
		}
		t.extensions++
	}
	t.extended, t.waits, t.overloads = true, l.bodies.waits.Load(), l.pool.overloads
	t.beginPeriod(l.spec.Timeout)
	return true
}

// stop ends the context.
func (t *timeLimit) stop() {
	t.Cancel(nil)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.Close() // under mu, so that no period begins afterward
}

// overload reports whether the attempt got more time, and whether even that was not enough.
func (t *timeLimit) overload() (extended, overloaded bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.extended, t.overloaded
}
