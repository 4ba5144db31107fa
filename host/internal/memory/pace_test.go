package memory

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"
)

func TestGCPercent(t *testing.T) {
	for live, want := range map[int64]int{0: 100, 64 << 20: 100, 80 << 20: 80, 128 << 20: 50, 8 << 30: 50} {
		if got := gcPercent(live); got != want {
			t.Errorf("with %d live bytes: %d, want %d", live, got, want)
		}
	}
}

func TestPace(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(defaultGCPercent))
	values := make([]byte, 3*ampleHeadroom)
	runtime.GC()
	for chosen, want := range map[int]int{defaultGCPercent: minGCPercent, 200: 200} {
		synctest.Test(t, func(t *testing.T) {
			debug.SetGCPercent(chosen)
			ctx, cancel := context.WithCancel(t.Context())
			go Pace(ctx)
			time.Sleep(adjustInterval + time.Millisecond)
			during := debug.SetGCPercent(want)
			cancel()
			synctest.Wait()
			if after := debug.SetGCPercent(chosen); during != want || after != chosen {
				t.Errorf("starting from %d: %d and then %d, want %d and then %[1]d", chosen, during, after, want)
			}
		})
	}
	runtime.KeepAlive(values)
}
