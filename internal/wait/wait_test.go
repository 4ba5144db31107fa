package wait

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// Each task takes 3 s, the interval is 10 s, and a notification arrives at 25 s.
func TestTimingOfLoops(t *testing.T) {
	for name, c := range map[string]struct {
		loop   func(context.Context, time.Duration, <-chan struct{}, func())
		starts []float64
	}{
		"Every":  {Every, []float64{10, 20, 25, 30, 40}},
		"Repeat": {Repeat, []float64{0, 13, 25, 38}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 45*time.Second)
				defer cancel()
				signal := make(chan struct{}, 1)
				time.AfterFunc(25*time.Second, func() { Notify(signal) })
				began := time.Now()
				var starts []float64
				c.loop(ctx, 10*time.Second, signal, func() {
					starts = append(starts, time.Since(began).Seconds())
					time.Sleep(3 * time.Second)
				})
				if took := time.Since(began); !slices.Equal(starts, c.starts) || took != 45*time.Second {
					t.Errorf("the tasks started at %v and the loop ended at %s, want %v and 45s", starts, took, c.starts)
				}
			})
		})
	}
}

func TestNotificationsAreCombined(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		signal := make(chan struct{}, 1)
		Notify(signal)
		Notify(signal)
		if first, second := For(ctx, signal), For(ctx, signal); !first || second {
			t.Errorf("two waits returned %v and %v, want one notification", first, second)
		}
	})
}

func TestBackoffDoublesUpToMax(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		began := time.Now()
		var ends []float64
		for b := (Backoff{Delay: time.Second, Max: 5 * time.Second}); b.Wait(ctx); {
			ends = append(ends, time.Since(began).Seconds())
		}
		if want := []float64{1, 3, 7, 12, 17}; !slices.Equal(ends, want) {
			t.Errorf("the waits ended at %v, want %v", ends, want)
		}
	})
}
