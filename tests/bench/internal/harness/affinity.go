//go:build linux

package harness

import (
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// TwoCPUs returns two of the cores that this process may use.
func TwoCPUs(t *testing.T) (first, second string) {
	var allowed unix.CPUSet
	Check(t, unix.SchedGetaffinity(0, &allowed))
	if allowed.Count() < 2 {
		t.Fatal("this benchmark needs two cores")
	}
	var cpus []string
	for cpu := 0; len(cpus) < 2; cpu++ {
		if allowed.IsSet(cpu) {
			cpus = append(cpus, strconv.Itoa(cpu))
		}
	}
	return cpus[0], cpus[1]
}

// Pin confines all threads of a process to one core. A Go program adjusts GOMAXPROCS within a second.
func Pin(t *testing.T, pid int, cpu string) {
	output(t, taskset(t), "--all-tasks", "--cpu-list", "--pid", cpu, strconv.Itoa(pid))
}
