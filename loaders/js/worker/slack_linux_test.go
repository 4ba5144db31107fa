package worker

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

func TestOnlyWorkersGetTimerSlack(t *testing.T) {
	const file = "/proc/self/timerslack_ns"
	if _, err := os.Stat(file); err != nil {
		t.Skipf("this kernel does not report timer slack: %v", err)
	}
	runtime.LockOSThread() // all three processes must inherit from the same thread
	defer runtime.UnlockOSThread()
	slack := func(start func(*exec.Cmd) error) string {
		var out strings.Builder
		cmd := exec.Command("cat", file)
		cmd.Stdout = &out
		if err := start(cmd); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Wait(); err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(out.String())
	}
	before, worker, after := slack((*exec.Cmd).Start), slack(startProcess), slack((*exec.Cmd).Start)
	if worker != "500000" || after != before {
		t.Errorf("a worker has %s ns and the next process %s ns; want 500000 and %s", worker, after, before)
	}
}
