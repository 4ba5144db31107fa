//go:build (amd64 || arm64) && !race

package rawsocket

import (
	"sync/atomic"
	"time"
)

const (
	// maxMonitorSleep is half of the time after which Go preempts a goroutine.
	maxMonitorSleep = 5 * time.Millisecond
	// The calls within that time that start the alarm, and those that keep it running. A hit takes three.
	callsToStart    = 24
	callsToContinue = 4
)

// alarm bounds the sleep of Go's monitor thread, which preempts goroutines and polls the network while they compute.
// Once the process is idle, that thread sleeps until the next timer or ordinary system call. A request that arrives
// through a raw call could otherwise hold up all others for as long as it computes.
//
// The timer costs more than a few raw calls save, so it runs only under dense traffic.
type alarm struct {
	isRunning atomic.Bool
	calls     atomic.Int32 // in the current period
	period    atomic.Int64 // its number, while the timer is not running
}

var (
	monitorAlarm alarm
	epoch        = time.Now()
)

// admit counts a call, and reports whether it may be a raw one.
func (a *alarm) admit() bool {
	if a.isRunning.Load() {
		if a.calls.Load() < callsToContinue {
			a.calls.Add(1)
		}
		return true
	}
	if period := int64(time.Since(epoch) / maxMonitorSleep); a.period.Swap(period) != period {
		a.calls.Store(0)
	}
	if a.calls.Add(1) >= callsToStart && a.isRunning.CompareAndSwap(false, true) {
		a.advance()
	}
	return false // the ordinary call wakes the thread, which then sees the timer
}

func (a *alarm) advance() {
	if a.calls.Swap(0) >= callsToContinue {
		time.AfterFunc(maxMonitorSleep, a.advance)
	} else {
		a.isRunning.Store(false)
	}
}
