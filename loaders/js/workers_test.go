package js

import (
	"errors"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

// openInWorkers opens a script whose workers are this test's binary.
func openInWorkers(t *testing.T) (Loader, *workers) {
	t.Helper()
	l, err := Open(t.Context(), Spec{
		Name: "a.js", Worker: []string{os.Args[0], "js-worker"}, Source: []byte(`async function load(key, ctx) { await ctx.sleep(Number(key)); return 1 }`),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l, l.(*single).engine.(*workers)
}

func (w *workers) counted() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.idle)
}

func TestWorkersAreUsedAgain(t *testing.T) {
	l, w := openInWorkers(t)
	load := func(key string) {
		t.Helper()
		if _, err := l.Load(t.Context(), loader.Request{Key: key}); err != nil {
			t.Error(err)
		}
	}
	first := w.idle[0].Process // that of Open
	load("0")
	if w.counted() != 1 || w.idle[0].Process != first {
		t.Fatalf("%d workers after one call at a time", w.counted())
	}
	ended := make(chan struct{})
	go func() {
		load("1000")
		close(ended)
	}()
	for w.counted() > 0 {
		time.Sleep(time.Millisecond)
	}
	load("0")
	<-ended
	if w.counted() != 2 {
		t.Fatalf("%d workers after two calls at once", w.counted())
	}
	w.idle[1].Close() // as one that dies with nothing to do
	load("0")
	other := w.idle[0].Process
	w.retire(other)
	if w.counted() != 0 || other == first {
		t.Errorf("%d workers are left", w.counted())
	}
	w.retire(other) // which has gone meanwhile
	load("0")
}

func TestFiguresOfWorkers(t *testing.T) {
	l, w := openInWorkers(t)
	if f := l.Figures(); f.Instances != 1 || f.MemoryBytes < 1<<20 || f.Restarts != 0 {
		t.Errorf("one worker that is ready: %+v", f)
	}
	pid, ended := w.idle[0].PID(), make(chan error)
	go func() {
		_, err := l.Load(t.Context(), loader.Request{Key: "600000"})
		ended <- err
	}()
	for w.counted() > 0 {
		time.Sleep(time.Millisecond)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; err == nil {
		t.Error("a call outlives its worker")
	}
	w.ending.Wait()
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
	w.retire(w.idle[0].Process)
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
