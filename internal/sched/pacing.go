package sched

// This file starts a loader's costly loads no faster than it can compute them, oldest first.
//
// A load that waits for its origin needs no CPU, so without this all waiting loads would start at once. They
// would later compute at once, hold their memory meanwhile, and slow each other down.

import (
	"context"
	"time"

	"github.com/cocache/cocache/internal/wait"
)

const (
	// minPacedCost is the usual CPU time from which loads are paced. Hundreds of cheaper ones fit into a timeout.
	minPacedCost = 5 * time.Millisecond
	// Loads start at up to startRate times the rate that all CPUs could compute, and at first startBurst ahead of it.
	startRate  = 1.5
	startBurst = 200 * time.Millisecond
	// With runnablePerCPU runnable loads, only one starts for every endsPerStart that end. If none did, the CPUs
	// would later be idle while the next ones wait for their origin.
	runnablePerCPU = 2
	endsPerStart   = 2
)

// awaitStart waits in the account's line. It returns false when ctx ends, or after maxWait if that is positive.
func (a *Account) awaitStart(ctx context.Context, maxWait time.Duration) bool {
	if maxWait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, maxWait)
		defer cancel()
	}
	select {
	case a.firstInLine <- struct{}{}:
		defer func() { <-a.firstInLine }()
	case <-ctx.Done():
		return false
	}
	for !a.tryStart() {
		if !wait.Sleep(ctx, minPacedCost/2) {
			return false
		}
	}
	return true
}

// isPaced has a lower threshold while loads wait in line. The cost of loads in a process is only sampled, and
// one low estimate would otherwise start all of them at once.
func (a *Account) isPaced() bool {
	return a.costs.usual >= minPacedCost || len(a.firstInLine) > 0 && a.costs.usual >= minPacedCost/5
}

func (a *Account) tryStart() bool {
	s, now := a.scheduler, time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !a.isPaced() {
		return true
	}
	runnable := 0
	for _, l := range a.backlog.loads {
		if l.task != nil && !l.task.since.IsZero() && l.hasPriority() {
			runnable++
		}
	}
	ahead := max(a.pacedUntil.Sub(now), 0)
	if runnable >= runnablePerCPU*s.cpus && a.endsSinceStart < endsPerStart || ahead > startBurst {
		return false
	}
	a.endsSinceStart = 0
	a.pacedUntil = now.Add(ahead + time.Duration(float64(a.costs.usual)/(startRate*float64(s.cpus))))
	return true
}
