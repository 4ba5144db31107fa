package harness

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Usage is what a server and its child processes use.
type Usage struct {
	Processes int
	Threads   int
	Mebibytes float64 // proportional set size, which counts shared pages once
	CPU       time.Duration
}

// Usage reads the usage of a server from /proc.
func (s *Server) Usage() (u Usage) {
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	pid := strconv.Itoa(s.PID)
	for _, file := range files {
		stat, _ := os.ReadFile(file) // empty if the process has exited
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(fields) < 18 || fields[1] != pid && file != "/proc/"+pid+"/stat" {
			continue
		}
		u.Processes++
		threads, _ := strconv.Atoi(fields[17])
		u.Threads += threads
		for _, field := range fields[11:15] { // utime, stime, cutime, cstime
			ticks, _ := strconv.Atoi(field)
			u.CPU += time.Duration(ticks) * 10 * time.Millisecond
		}
		rollup, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "smaps_rollup"))
		if _, rest, ok := strings.Cut(string(rollup), "\nPss:"); ok {
			kibibytes, _ := strconv.ParseFloat(strings.Fields(rest)[0], 64)
			u.Mebibytes += kibibytes / 1024
		}
	}
	return u
}
