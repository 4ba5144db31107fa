package harness

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Usage is what a server and its child processes use.
type Usage struct {
	Processes int
	Threads   int
	Mebibytes float64 // proportional set size, which counts shared pages once
	CPU       time.Duration
}

// Max returns the higher of each figure.
func (u Usage) Max(v Usage) Usage {
	return Usage{max(u.Processes, v.Processes), max(u.Threads, v.Threads), max(u.Mebibytes, v.Mebibytes), max(u.CPU, v.CPU)}
}

// processes returns the fields that follow the name in the stat file of the server and of each child,
// by the process's directory in /proc.
func (s *Server) processes() map[string][]string {
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	pid, found := strconv.Itoa(s.PID), map[string][]string{}
	for _, file := range files {
		stat, _ := os.ReadFile(file) // empty if the process has exited
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(fields) >= 18 && (fields[1] == pid || file == "/proc/"+pid+"/stat") {
			found[filepath.Dir(file)] = fields
		}
	}
	return found
}

// Usage reads the usage of a server from /proc.
func (s *Server) Usage() (u Usage) {
	for dir, fields := range s.processes() {
		u.Processes++
		threads, _ := strconv.Atoi(fields[17])
		u.Threads += threads
		for _, field := range fields[11:15] { // utime, stime, cutime, cstime
			ticks, _ := strconv.Atoi(field)
			u.CPU += time.Duration(ticks) * 10 * time.Millisecond
		}
		u.Mebibytes += mebibytes(dir+"/smaps_rollup", "Pss")
	}
	return u
}

// ResetPeakMemory starts a new period for PeakMebibytes.
func (s *Server) ResetPeakMemory(t *testing.T) {
	for dir := range s.processes() {
		Check(t, os.WriteFile(dir+"/clear_refs", []byte("5"), 0))
	}
}

// PeakMebibytes returns the highest resident size of the server's largest process.
func (s *Server) PeakMebibytes(t *testing.T) (peak float64) {
	for dir := range s.processes() {
		peak = max(peak, mebibytes(dir+"/status", "VmHWM"))
	}
	if peak == 0 {
		t.Fatalf("process %d reports no peak memory", s.PID)
	}
	return peak
}

// mebibytes reads a size from a file in /proc. It is 0 if the process has exited.
func mebibytes(file, field string) float64 {
	content, _ := os.ReadFile(file)
	_, rest, ok := strings.Cut(string(content), "\n"+field+":")
	if !ok {
		return 0
	}
	kibibytes, _ := strconv.ParseFloat(strings.Fields(rest)[0], 64)
	return kibibytes / 1024
}
