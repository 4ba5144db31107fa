package sched

import (
	"os"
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

func (c childProcess) setPaused(paused bool) {
	signal := unix.SIGCONT
	if paused {
		signal = unix.SIGSTOP
	}
	_ = c.Signal(signal) // it may have exited
}
