package worker

import (
	"os/exec"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// timerSlack is how much the kernel may delay a worker's timers. The Go runtime's monitor thread
// wakes every 20 µs for a while after each idle period, and a worker is idle between most messages.
// With the default slack of 50 µs, those wakeups take a tenth of the worker's CPU time.
const timerSlack = 500 * time.Microsecond

// startProcess starts a worker with timerSlack. A process inherits the setting from the thread
// that starts it. If the kernel rejects the setting, the worker is only slower.
func startProcess(cmd *exec.Cmd) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if old, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0); err == nil {
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(timerSlack), 0, 0, 0)
		defer func() { _ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(old), 0, 0, 0) }()
	}
	return cmd.Start()
}
