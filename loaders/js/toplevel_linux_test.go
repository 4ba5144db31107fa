package js_test

import (
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/js"
)

func TestTopLevelIsNotBlamedForABusyMachine(t *testing.T) {
	t.Parallel()
	const delay = 400 * time.Millisecond
	for _, isolation := range []js.Isolation{js.Process, js.Shared} {
		l := open(t, js.Spec{Name: "loader.js", Source: []byte("export const load = (key) => key"), Isolation: isolation})
		began := time.Now()
		took, err := js.TimeTopLevel(t.Context(), l, func(pid int) {
			if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
				t.Fatal(err)
			}
			// A thread may still run for a moment, so this waits until all have stopped.
			if _, err := syscall.Wait4(pid, nil, syscall.WUNTRACED, nil); err != nil {
				t.Fatal(err)
			}
			time.AfterFunc(delay, func() { _ = syscall.Kill(pid, syscall.SIGCONT) })
		})
		if elapsed := time.Since(began); err != nil || took > delay/2 || elapsed < delay {
			t.Errorf("%s: measured %v of %v: %v", isolation, took, elapsed, err)
		}
	}
}

func TestTopLevelCountsWorkAndTimers(t *testing.T) {
	t.Parallel()
	for _, isolation := range []js.Isolation{js.Process, js.Shared, js.Trusted} {
		for _, work := range []string{"for (let i = 0; i < 1e6; i++);", "await new Promise((done) => setTimeout(done, 50));"} {
			l := open(t, js.Spec{Name: "loader.js", Source: []byte(work + "export const load = (key) => key"), Isolation: isolation})
			if took, err := js.TimeTopLevel(t.Context(), l, func(int) {}); err != nil || took < 5*time.Millisecond {
				t.Errorf("%s: %s takes %v: %v", isolation, work, took, err)
			}
		}
	}
}
