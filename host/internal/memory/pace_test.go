package memory

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"testing"
	"time"
)

func TestGCPercent(t *testing.T) {
	for live, want := range map[int64]int{0: 800, 5 << 20: 600, 16 << 20: 200, 17 << 20: 100, 64 << 20: 100, 80 << 20: 80, 128 << 20: 50, 8 << 30: 50} {
		if got := gcPercent(live); got != want {
			t.Errorf("with %d live bytes: %d, want %d", live, got, want)
		}
	}
}

func currentPercent() uint64 {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// collectUntil runs collections until Pace has set the percentage.
func collectUntil(t *testing.T, want uint64) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); currentPercent() != want; runtime.GC() {
		if time.Now().After(deadline) {
			t.Fatalf("the percentage is %d with %d live bytes, want %d", currentPercent(), liveHeap(), want)
		}
	}
}

func TestPaceFollowsTheLiveHeap(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(defaultGCPercent))
	ctx, cancel := context.WithCancel(t.Context())
	var pace sync.WaitGroup
	pace.Go(func() { Pace(ctx) })

	collectUntil(t, maxGCPercent)
	values := make([]byte, 3*ampleHeadroom)
	collectUntil(t, minGCPercent)
	runtime.KeepAlive(values)
	collectUntil(t, maxGCPercent)

	cancel()
	pace.Wait()
	if got := currentPercent(); got != defaultGCPercent {
		t.Errorf("after Pace returned: %d, want %d", got, defaultGCPercent)
	}
}

func TestPaceKeepsAChosenPercentage(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(defaultGCPercent))
	for variable, chosen := range map[string]uint64{"": 200, "100": defaultGCPercent} {
		t.Setenv("GOGC", variable)
		debug.SetGCPercent(int(chosen))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		Pace(ctx)
		if got := currentPercent(); got != chosen || ctx.Err() != nil {
			t.Errorf("with GOGC=%q and %d: the percentage is %d, and the context ended with %v", variable, chosen, got, ctx.Err())
		}
		cancel()
	}
}
