package js

import (
	"errors"
	"log/slog"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

// openInWorkers opens a script whose workers are this test's binary.
func openInWorkers(t *testing.T) (Loader, *pool) {
	t.Helper()
	l, err := Open(t.Context(), Spec{
		Name: "a.js", Timeout: 30 * time.Second, Worker: []string{os.Args[0], "js-worker"}, Source: []byte(`async function load(key, ctx) { ctx.log.info("began"); await ctx.sleep(Number(key)); return 1 }`),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l, l.(*single).pool
}

// logSignal receives a value for each line that is logged.
type logSignal chan struct{}

func (s logSignal) Write(b []byte) (int, error) {
	s <- struct{}{}
	return len(b), nil
}

func TestWorkersAreUsedAgain(t *testing.T) {
	l, w := openInWorkers(t)
	load := func() *member {
		t.Helper()
		if _, err := l.Load(t.Context(), loader.Request{Key: "0"}); err != nil || len(w.members) != 1 {
			t.Fatalf("error = %v with %d workers", err, len(w.members))
		}
		return w.members[0]
	}
	first := w.members[0] // that of Open
	if load() != first {
		t.Error("the worker was replaced")
	}
	first.seat.worker.Close() // as one that dies with nothing to do
	other := load()
	w.retire(other)
	if len(w.members) != 0 || other == first {
		t.Errorf("%d workers are left", len(w.members))
	}
	w.retire(other) // which has gone meanwhile
	load()
}

func TestFiguresOfWorkers(t *testing.T) {
	l, w := openInWorkers(t)
	if f := l.Figures(); f.Instances != 1 || f.MemoryBytes < 1<<20 || f.Restarts != 0 {
		t.Errorf("one worker that is ready: %+v", f)
	}
	began := make(logSignal)
	l.(*single).spec.Capabilities.Log = slog.New(slog.NewTextHandler(began, nil))
	pid, ended := w.seats()[0].worker.PID(), make(chan error)
	go func() {
		_, err := l.Load(t.Context(), loader.Request{Key: "600000"})
		ended <- err
	}()
	<-began
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; err == nil {
		t.Error("a call outlives its worker")
	}
	if f := l.Figures(); f.Instances != 0 || f.Restarts != 1 || f.Crashes != 1 {
		t.Errorf("after its end: %+v", f)
	}
}

func TestCrashesAreFollowedByPauses(t *testing.T) {
	now, c := time.Now(), crashes{}
	if c.count(now); !c.resume.IsZero() {
		t.Error("a pause after one crash")
	}
	c.count(now)
	first := c.resume.Sub(now)
	if c.count(now); first <= 0 || c.resume.Sub(now) <= first {
		t.Errorf("pauses of %v and %v", first, c.resume.Sub(now))
	}

	l, w := openInWorkers(t)
	w.retire(w.members[0])
	w.crashes.resume = time.Now().Add(time.Hour)
	var e *loader.Error
	if _, err := l.Load(t.Context(), loader.Request{Key: "0"}); !errors.As(err, &e) || e.Kind != loader.Retry || e.After < 50*time.Minute {
		t.Errorf("during a long pause: %v", err)
	}
	w.crashes.resume = time.Now().Add(50 * time.Millisecond)
	if _, err := l.Load(t.Context(), loader.Request{Key: "0"}); err != nil || time.Now().Before(w.crashes.resume) {
		t.Errorf("during a short pause: %v", err)
	}
}
