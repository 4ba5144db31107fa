package child

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A process that inherits orphans waits for those that have ended, and takes none from whoever
// started it.
func TestOrphans(t *testing.T) {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil { // as if we were the first process
		t.Fatal(err)
	}
	defer unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)
	// Both children must outlive the shell, which would otherwise reap them itself.
	parent := exec.Command("/bin/sh", "-c", "sleep 60 >/dev/null 2>&1 & echo $!; setsid sleep 60 >/dev/null 2>&1 & echo $!")
	Confine(parent)
	out, err := parent.Output()
	if err != nil {
		t.Fatal(err)
	}
	orphans := strings.Fields(string(out))
	detached, err := strconv.Atoi(orphans[1])
	if err != nil {
		t.Fatal(err)
	}
	for session := 0; session != detached; time.Sleep(time.Millisecond) {
		if session, err = unix.Getsid(detached); err != nil {
			t.Fatal(err)
		}
	}
	Kill(parent) // with its group, which one of them has left
	ours := exec.Command("/bin/true")
	if err := ours.Start(); err != nil {
		t.Fatal(err)
	}
	if err := unix.Kill(detached, unix.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for _, text := range append(orphans, strconv.Itoa(ours.Process.Pid)) {
		pid, err := strconv.Atoi(text)
		if err != nil {
			t.Fatal(err)
		}
		for _, dead := deadChild(pid); !dead; _, dead = deadChild(pid) {
			time.Sleep(time.Millisecond)
		}
	}
	seen := graveyard{}.look()
	if len(seen) != len(orphans)+1 {
		t.Errorf("dead are %v, want %v and %d", seen, orphans, ours.Process.Pid)
	}
	if err := ours.Wait(); err != nil {
		t.Errorf("it was taken away: %v", err)
	}
	if seen = seen.look(); len(seen) > 0 {
		t.Errorf("they are taken for new: %v", seen)
	}
	if seen = seen.look(); len(seen) > 0 {
		t.Errorf("still there: %v", seen)
	}
}
