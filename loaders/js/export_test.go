package js

import (
	"context"
	"time"

	"github.com/cocache/cocache/loaders/js/guest"
)

// SetTimeout changes the timeout of an idle loader. A test can then give an endless call little
// time, without requiring the top level and the other calls to be fast.
func SetTimeout(l Loader, timeout time.Duration) {
	s, ok := l.(*single)
	if !ok {
		s = l.(*batch).single
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.spec.Timeout, s.gate.timeout = timeout, timeout
}

// ManualTimeouts returns a channel with a function for each attempt that an idle loader starts
// from now on. Calling the function ends the attempt's time.
func ManualTimeouts(l Loader) <-chan func() {
	timeouts := make(chan func(), 1024)
	l.(*single).attemptBegan = func(limit *timeLimit) { timeouts <- limit.stop }
	return timeouts
}

// CountCalls returns how many running calls are known to have the activity.
func CountCalls(l Loader, activity guest.Activity) (calls int) {
	p := l.(*single).pool
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range p.members {
		calls += m.activities[activity]
	}
	return calls
}

// SharedPIDs returns the process IDs of the shared workers that hold a loader's script.
func SharedPIDs(l Loader) (pids []int) {
	for _, s := range l.(*single).pool.seats() {
		if s.worker.class != (class{}) {
			pids = append(pids, s.worker.PID())
		}
	}
	return pids
}

// OccupyCompilers makes further scripts wait for their turn in a loader's shared worker, until free is called.
// waiting reports whether one has a seat there, and ended whether the worker has ended.
func OccupyCompilers(l Loader) (waiting, ended func() bool, free func()) {
	w := l.(*single).pool.seats()[0].worker
	for range maxCompilations {
		w.compiling <- struct{}{}
	}
	return func() bool { return w.calls.Load() > 0 }, w.Ended, func() { <-w.compiling }
}

// Shares reports whether a loader's next call would go to a shared worker.
func Shares(l Loader) bool { return l.(*single).pool.sharing() }

// LimitWorkers makes an unused supervisor behave as if the process limit left room for n workers.
func LimitWorkers(s *Supervisor, n int) {
	s.availableThreads = func() int { return n*(workerThreads+1) - CountWorkers(s)*workerThreads }
}

// CountWorkers returns how many workers hold scripts.
func CountWorkers(s *Supervisor) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.workers)
}

// TimeTopLevel measures a loader's top level once. It first calls delay with the process ID of each worker.
func TimeTopLevel(ctx context.Context, l Loader, delay func(pid int)) (time.Duration, error) {
	for _, s := range l.(*single).pool.seats() {
		delay(s.worker.PID())
	}
	return l.(*single).timeTopLevel(ctx)
}

// OnAttempt makes an idle loader call f whenever the time of an attempt begins.
func OnAttempt(l Loader, f func()) { l.(*single).attemptBegan = func(*timeLimit) { f() } }
