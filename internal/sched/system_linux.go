package sched

import (
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

func threadCPUTime() time.Duration { return readClock(unix.CLOCK_THREAD_CPUTIME_ID) }

func readClock(id int32) time.Duration {
	var t unix.Timespec
	if unix.ClockGettime(id, &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

type childProcess struct{ *os.Process }

// cpuTime reads the clock that clock_getcpuclockid(3) would return.
func (c childProcess) cpuTime() time.Duration {
	const scheduledTime = 2
	return readClock(^int32(c.Pid)<<3 | scheduledTime)
}

// pausedNice is the nice value of a process once it has been paused. Long computations may occupy
// every CPU, and the kernel then prefers requests and short calls.
const pausedNice = 10

// lowNice is the nice value for AccountOptions.LowPriority. It is above the priority of long
// computations, because such a process has a time limit and somebody waits for it.
const lowNice = 5

// longSlice exceeds the kernel's default time slice. A thread that wakes up interrupts one with a
// longer slice at once, whereas a higher nice value alone makes it wait for the next timer tick.
// Linux before 6.12 ignores the setting.
const longSlice = 10 * time.Millisecond

func (c childProcess) lowerPriority() { c.yieldToOthers(lowNice) }

// yieldToOthers sets the nice value and the slice of all threads. Later threads inherit them.
func (c childProcess) yieldToOthers(nice int) {
	// The process leads its own group. This fails if its priority is lower already.
	_ = unix.Setpriority(unix.PRIO_PGRP, c.Pid, nice)
	if attr, err := unix.SchedGetAttr(c.Pid, 0); err != nil || attr.Runtime == 0 || attr.Runtime == uint64(longSlice) {
		return
	}
	threads, _ := os.ReadDir("/proc/" + strconv.Itoa(c.Pid) + "/task") // it may have exited
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		if attr, err := unix.SchedGetAttr(id, 0); err == nil {
			attr.Runtime = uint64(longSlice)
			_ = unix.SchedSetAttr(id, attr, 0)
		}
	}
}

func (c childProcess) setPaused(paused bool) {
	signal := unix.SIGCONT
	if paused {
		signal = unix.SIGSTOP
		c.yieldToOthers(pausedNice)
	}
	_ = c.Signal(signal) // it may have exited
}
