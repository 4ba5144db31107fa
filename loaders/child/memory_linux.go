package child

import (
	"fmt"
	"math"
	"os"

	"golang.org/x/sys/unix"
)

// probeLimit reports whether a mapping can exceed RLIMIT_DATA. It tests this process, which
// runs on the same kernel as its children, with a limit too high to disturb other goroutines.
// The mapping is never touched, so it takes no memory.
func probeLimit() (ignored bool) {
	var old unix.Rlimit
	_, writable, err := Memory(os.Getpid())
	if err != nil || unix.Getrlimit(unix.RLIMIT_DATA, &old) != nil {
		return true
	}
	probe := unix.Rlimit{Cur: min(old.Cur, uint64(writable)+256<<30), Max: old.Max}
	if unix.Setrlimit(unix.RLIMIT_DATA, &probe) != nil {
		return true
	}
	defer func() { _ = unix.Setrlimit(unix.RLIMIT_DATA, &old) }() // raising a soft limit to its old value is always allowed
	mapping, err := unix.Mmap(-1, 0, int(min(probe.Cur+1, math.MaxInt)), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE)
	if err != nil {
		return false
	}
	_ = unix.Munmap(mapping) // fails only for an invalid mapping
	return true
}

// PrivateMemory returns the bytes that ending a process would free: its resident memory
// without shared file pages, such as its executable's. It returns 0 if that is unknown.
func PrivateMemory(pid int) int64 {
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return 0
	}
	var size, resident, shared int64
	if _, err := fmt.Sscan(string(statm), &size, &resident, &shared); err != nil {
		return 0
	}
	return (resident - shared) * int64(os.Getpagesize())
}
