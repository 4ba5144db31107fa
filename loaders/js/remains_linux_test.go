package js_test

import (
	"errors"
	"os"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
)

// TestNothingRemains ends many workers, by their time limit and by their own
// doing, and looks for what they left behind.
func TestNothingRemains(t *testing.T) {
	rounds := 200
	if testing.Short() {
		rounds = 24
	}
	t.Run("kills", func(t *testing.T) {
		endMany(t, rounds, loader.TimedOut, 5*time.Millisecond, `/^((a+)\2?)+$/.test("a".repeat(40) + "b")`)
	})
	t.Run("crashes", func(t *testing.T) { endMany(t, rounds, loader.Limited, time.Minute, `"x".repeat(2 ** 30)`) })
}

func endMany(t *testing.T, rounds int, kind loader.Kind, timeout time.Duration, body string) {
	// few is what may come and go by itself; one thing left by each round is more.
	const atOnce, few = 8, 10
	l := open(t, js.Spec{Name: "a.js", MaxInstances: atOnce, Source: []byte(`function load() { return ` + body + ` }`)})
	js.SetTimeout(l, timeout)
	end := func(times int) {
		var wg sync.WaitGroup
		for range atOnce {
			wg.Go(func() {
				for range times {
					var e *loader.Error
					if _, err := l.Load(t.Context(), loader.Request{Key: "k"}); !errors.As(err, &e) || e.Kind != kind {
						t.Errorf("error = %v", err)
					}
				}
			})
		}
		wg.Wait()
	}
	end(1)
	descriptors, heap, goroutines := usage(t)
	end(rounds / atOnce)
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	if d, h, g := usage(t); d > descriptors+few || h > heap+1<<20 || g > goroutines+few {
		t.Errorf("%d descriptors, %d bytes and %d goroutines; before, %d, %d and %d", d, h, g, descriptors, heap, goroutines)
	}
	if pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil); !errors.Is(err, syscall.ECHILD) {
		t.Errorf("there are processes left: %d, %v", pid, err)
	}
}

func usage(t *testing.T) (descriptors int, heap uint64, goroutines int) {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return len(entries), m.HeapAlloc, runtime.NumGoroutine()
}
