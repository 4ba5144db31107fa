package worker

import (
	"math"
	"time"
)

const (
	// stopPoll is how often an expired time limit checks whether a stop has ended.
	stopPoll = 10 * time.Millisecond
	// maxStopCredit is the most that stops add to one time limit, because a hostile worker could invent them.
	maxStopCredit = 10 * time.Second
)

// EndStop records that the host has decided about the worker's growth. It must precede SIGCONT.
func (p *Process) EndStop() { p.EndStopAt(time.Now()) }

// EndStopAt is EndStop for a stop whose time after end is credited in another way.
func (p *Process) EndStopAt(end time.Time) {
	p.stopTime.Add(lengthOfStop(p.stopBegan.Swap(0), end))
}

// lengthOfStop returns the nanoseconds from a value of Process.stopBegan to end.
func lengthOfStop(began int64, end time.Time) int64 {
	if began == 0 {
		return 0
	}
	return int64(max(end.Sub(time.Unix(0, began)), 0))
}

// StopCredit is the time that one time limit owes a worker for having stopped itself. The zero value owes nothing.
// It is not safe for concurrent use.
type StopCredit struct {
	process *Process
	before  int64 // how long the worker had been stopped when the limit began
	taken   time.Duration
}

// StopCredit returns the credit of a time limit that begins now.
func (p *Process) StopCredit() StopCredit {
	return StopCredit{process: p, before: p.stopTime.Load() + lengthOfStop(p.stopBegan.Load(), time.Now())}
}

// Take returns by how much to extend the limit, which has expired. The length of a stop is known only at its end, so
// one that continues gets an advance. The kernel is asked too, because the worker's message may still be unread.
func (c *StopCredit) Take() time.Duration {
	p := c.process
	if p == nil || p.killed.Load() {
		return 0
	}
	var advance time.Duration
	if p.stopBegan.Load() != 0 || p.hasStoppedItself() {
		advance = stopPoll
	}
	owed := time.Duration(p.stopTime.Load()-c.before) - c.taken
	credit := min(max(owed, advance), maxStopCredit-c.taken)
	c.taken += credit
	return credit
}

// watchdog is time.AfterFunc, except that the worker's stops do not count. expire may be called even after Stop.
func (p *Process) watchdog(limit time.Duration, expire func()) (timer *time.Timer) {
	stops := p.StopCredit()
	timer = time.AfterFunc(math.MaxInt64, func() {
		if credit := stops.Take(); credit > 0 {
			timer.Reset(credit)
		} else {
			expire()
		}
	})
	timer.Reset(limit) // only now may the function read timer
	return timer
}
