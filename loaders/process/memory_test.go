package process

import (
	"errors"
	"os/exec"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/runtime/loader"
)

func TestMemoryIsWatchedWhenTheKernelIgnoresTheLimit(t *testing.T) {
	checkLimit = func() error { return errors.New("the limit has no effect") }
	setLimit = func(*exec.Cmd, int64) error { return nil }
	t.Cleanup(func() { checkLimit, setLimit = child.CheckLimit, child.Limit })
	s := hostile("none")
	s.MaxMemory, s.Timeout = 32<<20, 20*time.Second
	l := mustOpen(t, s)
	failed := mustFail(t, l, "hold-48MiB", loader.Limited, "resident memory exceeded")
	if failed.Limit != loader.LimitMemory || failed.Value != "32MiB" {
		t.Errorf("limit = %s = %s, want max-memory = 32MiB", failed.Limit, failed.Value)
	}
	mustLoad(t, l, "k")
	if f := l.Figures(); f.Restarts != 1 || f.Crashes != 0 {
		t.Errorf("statistics = %+v, want one restart and no crash", f)
	}
}
