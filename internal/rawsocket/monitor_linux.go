//go:build (amd64 || arm64) && !race

package rawsocket

import (
	"sync/atomic"
	"syscall"
	"time"
)

// maxMonitorSleep is half of the time after which Go preempts a goroutine.
const maxMonitorSleep = 5 * time.Millisecond

// The states of the alarm. Each time that its timer fires, it goes to the previous one.
const (
	alarmOff    = iota
	alarmEnding // a timer is due within maxMonitorSleep
	alarmUsed   // that timer will be set again
)

var alarm atomic.Int32

// keepMonitorAwake bounds the sleep of Go's monitor thread, which preempts goroutines and polls the network
// while they compute. Once the process is idle, that thread sleeps until the next timer or ordinary system call.
// A request that arrives through a raw call could otherwise hold up all others for as long as it computes.
//
// Under steady traffic the timer alone does that. After a system call has woken the thread, it runs every 20 µs for a while.
func keepMonitorAwake() {
	if alarm.Load() == alarmUsed || alarm.Swap(alarmUsed) != alarmOff {
		return
	}
	time.AfterFunc(maxMonitorSleep, advanceAlarm)
	_, _, _ = syscall.Syscall(syscall.SYS_GETPID, 0, 0, 0) // wakes the thread, which then sees the timer
}

func advanceAlarm() {
	if alarm.Add(-1) != alarmOff {
		time.AfterFunc(maxMonitorSleep, advanceAlarm)
	}
}
