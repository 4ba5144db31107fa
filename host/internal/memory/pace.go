package memory

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	defaultGCPercent = 100
	minGCPercent     = 50
	// ampleHeadroom is the garbage per cycle above which more of it saves little CPU time.
	ampleHeadroom = 64 << 20
)

// Pace limits the garbage of a large heap to half of the live data, until ctx ends. Go's default
// lets the heap double. A large heap consists mostly of cached values, which have no pointers and
// cost the collector little. Pace returns at once if GOGC or the embedding program has chosen a percentage.
func Pace(ctx context.Context) {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	if metrics.Read(sample); os.Getenv("GOGC") != "" || sample[0].Value.Uint64() != defaultGCPercent {
		return
	}
	percent := defaultGCPercent
	set := func(next int) {
		if next != percent { // setting it stops the world
			percent = next
			debug.SetGCPercent(next)
		}
	}
	defer set(defaultGCPercent)
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(adjustInterval):
			set(gcPercent(liveHeap()))
		}
	}
}

// gcPercent changes in steps of ten, so that a steady heap has a steady setting.
func gcPercent(live int64) int {
	percent := ampleHeadroom * 100 / max(live, 1) / 10 * 10
	return int(min(max(percent, minGCPercent), defaultGCPercent))
}
