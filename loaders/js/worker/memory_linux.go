package worker

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

const (
	// compiling is what compiling a script may take beyond what the process has.
	compiling = 1 << 30
	// threads is more than a worker ever needs.
	threads = 12
)

// data is the kernel's account of this process's memory. It is opened before
// the process gives up opening files.
type data struct{ statm *os.File }

func openData() (*data, error) {
	f, err := os.Open("/proc/self/statm")
	if err != nil {
		return nil, err
	}
	d := &data{f}
	size, err := d.size()
	if err != nil {
		return nil, err
	}
	var now unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_DATA, &now); err != nil {
		return nil, fmt.Errorf("read RLIMIT_DATA: %w", err)
	}
	now.Cur = min(now.Max, uint64(size+compiling)) // the host sets the final one, which may be higher
	if err := errors.Join(unix.Setrlimit(unix.RLIMIT_DATA, &now), unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{})); err != nil {
		return nil, fmt.Errorf("set RLIMIT_DATA: %w", err)
	}
	return d, nil
}

// size is what RLIMIT_DATA bounds.
func (d *data) size() (int64, error) {
	line := make([]byte, 256)
	n, err := d.statm.ReadAt(line, 0)
	fields := bytes.Fields(line[:n])
	if len(fields) < 6 {
		return 0, fmt.Errorf("read %s: %w", d.statm.Name(), err)
	}
	pages, err := strconv.ParseInt(string(fields[5]), 10, 64)
	return pages * int64(os.Getpagesize()), err
}

// limit has the collector do all it can once the process uses half of max beyond
// what it uses now, so that garbage alone does not reach the kernel's limit. It
// answers how much the process uses now.
func (d *data) limit(max int64) (int64, error) {
	reserveThreads()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	debug.SetMemoryLimit(int64(m.Sys-m.HeapReleased) + max/2)
	size, err := d.size()
	// Idle memory is counted and can be used again. Compiling a large script may leave more
	// of it than max, and a limit below the current size would fail the runtime's next mapping.
	return size - min(int64(m.HeapIdle), max), err
}

var reserveThreads = sync.OnceFunc(startThreads)

// startThreads has the runtime start all threads now. It keeps them, and the
// stack of each, of which little is used, would else count as the script's.
func startThreads() {
	var started, ended sync.WaitGroup
	started.Add(threads)
	for range threads {
		ended.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			started.Done()
			started.Wait()
		})
	}
	ended.Wait()
}
