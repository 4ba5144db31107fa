package sched

// This file chooses among a tenant's long computations in this process.
//
// If they took equal turns, a burst of them would all finish at its end, or not at all. So a loader's oldest
// one runs first. That could be an endless loop, so a task loses its priority once it has computed for much
// longer than is usual. The oldest of all tasks still gets every second turn, because it may just be slow.

import "time"

const (
	// A task has priority for minPriorityTime of CPU time, or for priorityFactor times its loader's usual cost.
	minPriorityTime = 100 * time.Millisecond
	priorityFactor  = 3
)

// noteCost records the CPU time of a successful load.
func (a *Account) noteCost(cpu time.Duration) {
	if a.usualCost == 0 {
		a.usualCost = cpu
	}
	a.usualCost += (cpu - a.usualCost) / 8
}

func (t *Task) hasPriority() bool {
	return t.used <= max(minPriorityTime, priorityFactor*t.job.account.usualCost)
}

// HasPriority reports whether the task still goes before its loader's younger ones.
func (t *Task) HasPriority() bool {
	if t == nil {
		return true
	}
	s := t.job.account.scheduler
	s.mu.Lock()
	defer s.mu.Unlock()
	return t.hasPriority()
}

// nextTurn returns the waiting long computation in this process that goes first. The tenant's loaders take
// turns, so that the backlog of one does not delay the others.
func (t *tenant) nextTurn() (next *job) {
	for _, j := range t.queue {
		if j.kind == longInService && (next == nil || j.task.precedes(next.task)) {
			next = j
		}
	}
	return next
}

func (t *Task) precedes(other *Task) bool {
	a := t.job.account
	switch priority := t.hasPriority(); {
	case a != other.job.account:
		return a.lastTurn < other.job.account.lastTurn
	case a.turns%2 == 0 && priority != other.hasPriority():
		return priority
	}
	return t.serial < other.serial
}

// noteTurn records that a long computation of the account has been given a turn.
func (a *Account) noteTurn() {
	a.turns++
	a.lastTurn = a.scheduler.nextSerial()
}

func (s *Scheduler) nextSerial() uint64 {
	s.serial++
	return s.serial
}
