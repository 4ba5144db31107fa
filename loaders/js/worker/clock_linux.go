package worker

import (
	"time"

	"golang.org/x/sys/unix"
)

// threadClock measures the CPU time of the thread that started it. Any thread may read it.
type threadClock struct {
	id    int32
	start time.Duration
}

func startThreadClock() threadClock {
	const perThreadSched = 6 // CPUCLOCK_PERTHREAD_MASK | CPUCLOCK_SCHED, as in pthread_getcpuclockid
	c := threadClock{id: ^int32(unix.Gettid())<<3 | perThreadSched}
	c.start = c.elapsed()
	return c
}

func (c threadClock) elapsed() time.Duration {
	var now unix.Timespec
	if unix.ClockGettime(c.id, &now) != nil {
		return 0 // the call's timeout still applies
	}
	return time.Duration(now.Nano()) - c.start
}
