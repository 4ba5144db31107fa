package main

import (
	"os"
	"runtime"
	"runtime/pprof"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// sysmonSlack is how much the kernel may delay the timer of the Go runtime's monitor thread.
const sysmonSlack = time.Millisecond

// slowSysmon makes the Go runtime's monitor thread wake less often. In a service that alternates
// between short system calls and idle periods, that thread stays at its highest rate and takes a
// tenth of the CPU time. The cost is that a blocking system call can hold up other goroutines for
// about two milliseconds. Other threads keep their slack, because the scheduler sleeps on them.
//
// It must run before any goroutine blocks in a system call. If it fails, the service is only slower.
func slowSysmon() {
	slack, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if err != nil || time.Duration(slack) >= sysmonSlack {
		return
	}
	if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, uintptr(sysmonSlack), 0); errno == 0 {
		onGoroutineThreads(func() { _ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(slack), 0, 0, 0) })
		return
	}
	// A binary that uses cgo cannot make that call. Changing another thread needs CAP_SYS_NICE.
	if tasks, err := os.Open("/proc/self/task"); err == nil {
		defer func() { _ = tasks.Close() }()
		if ids, _ := tasks.Readdirnames(2); len(ids) == 2 { // the monitor is the first thread that the runtime starts
			_ = os.WriteFile("/proc/"+ids[1]+"/timerslack_ns", strconv.AppendInt(nil, sysmonSlack.Nanoseconds(), 10), 0)
		}
	}
}

// onGoroutineThreads calls f on the threads that can run goroutines, by occupying all of them at once.
// It can miss a thread that the kernel does not schedule meanwhile, whose timers then stay less precise.
func onGoroutineThreads(f func()) {
	f() // LockOSThread starts a helper thread, which inherits the state of this one
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	f()
	threads := pprof.Lookup("threadcreate").Count()
	var locked, done sync.WaitGroup
	locked.Add(threads)
	for range threads {
		done.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			f()
			locked.Done()
			locked.Wait()
		})
	}
	done.Wait()
}
