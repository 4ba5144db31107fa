package memory

import (
	"context"
	"log/slog"
	"math"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestSoftLimitGrowsWithLiveHeap(t *testing.T) {
	for live, want := range map[int64]int64{0: 600, 400: 600, 500: 750, 950: 900} {
		if got := softLimit(1000, live); got != want {
			t.Errorf("live heap %d: limit %d, want %d", live, got, want)
		}
	}
}

func TestFollow(t *testing.T) {
	const none = math.MaxInt64
	for name, c := range map[string]struct {
		env                       string
		preset                    int64
		container, resized        int64
		wantAtStart, wantOnResize int64
	}{
		"resized":            {"", none, 10e9, 20e9, 6e9, 12e9},
		"limit removed":      {"", none, 10e9, 0, 6e9, none},
		"limit added":        {"", none, 0, 10e9, none, 6e9},
		"no container limit": {"", none, 0, 0, none, none},
		"GOMEMLIMIT=off":     {"off", none, 10e9, 20e9, none, none},
		"set by the program": {"", 7e9, 10e9, 20e9, 7e9, 7e9},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("GOMEMLIMIT", c.env)
			defer debug.SetMemoryLimit(debug.SetMemoryLimit(c.preset))
			synctest.Test(t, func(t *testing.T) {
				check := func(when string, want int64) {
					synctest.Wait()
					if got := debug.SetMemoryLimit(-1); got != want {
						t.Errorf("%s: limit %d, want %d", when, got, want)
					}
				}
				var container atomic.Int64
				container.Store(c.container)
				ctx, cancel := context.WithCancel(t.Context())
				var announced atomic.Int64
				read := func() Limit { return Limit{Bytes: container.Load()} }
				go Follow(ctx, read, func() { announced.Store(container.Load()) }, slog.New(slog.DiscardHandler))
				check("at start", c.wantAtStart)
				container.Store(c.resized)
				time.Sleep(adjustInterval)
				check("after resizing", c.wantOnResize)
				if got := announced.Load(); got != c.resized {
					t.Errorf("the budgets follow a limit of %d, want %d", got, c.resized)
				}
				cancel()
				check("after stopping", c.preset)
			})
		})
	}
}
