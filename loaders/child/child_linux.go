package child

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// confine: the kernel sends the signal when the thread that started the process
// ends, which Go's threads do not do before the process, but for those that a
// goroutine was locked to when it ended.
func confine(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// kill takes the group, then the process itself, in case that it left its group.
func kill(p *os.Process) {
	_ = syscall.Kill(-p.Pid, syscall.SIGKILL) // an error says that there is nobody left
	_ = p.Kill()
}

// Memory is what the kernel says that a process has, in bytes: resident is what it
// touched and was not taken away again, writable what it may write to, touched or not.
func Memory(pid int) (resident, writable int64, err error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return 0, 0, fmt.Errorf("measure process %d: %w", pid, err)
	}
	var size, shared, text, library int64
	if _, err := fmt.Sscan(string(b), &size, &resident, &shared, &text, &library, &writable); err != nil {
		return 0, 0, fmt.Errorf("measure process %d: %w", pid, err)
	}
	page := int64(os.Getpagesize())
	return resident * page, writable * page, nil
}

// limit bounds data and not address space: runtimes reserve far more addresses
// than they use.
func limit(pid int, memory int64) error {
	// If the machine or the cgroup runs out of memory, the kernel should end this process rather
	// than the service, which is usually larger. Not every system permits the change.
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", pid), []byte("1000"), 0)
	for resource, most := range map[int]uint64{unix.RLIMIT_DATA: uint64(memory), unix.RLIMIT_CORE: 0} {
		err := unix.Prlimit(pid, resource, &unix.Rlimit{Cur: most, Max: most}, nil)
		if err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("limit process %d: %w", pid, err)
		}
	}
	return nil
}
