package memory

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	defaultGCPercent = 100
	// The least garbage per cycle, as percentages of the cached values and of the rest of the live heap.
	cachedGCPercent = 10
	otherGCPercent  = 50
	// smallestHeapGoal is Go's at the default percentage. It grows with the percentage.
	smallestHeapGoal = 4 << 20
	// ampleHeadroom is the garbage per cycle above which more of it saves little CPU time.
	ampleHeadroom = 64 << 20
	// smallHeapGoal is the size to which a small heap grows at most. Collecting one costs little, and all of this is resident.
	smallHeapGoal = 48 << 20
	// recheckDelay covers a collection that nextCollection misses.
	recheckDelay = 50 * time.Millisecond
)

// pace chooses how much garbage starts a collection, until ctx ends. Go's default lets the heap double.
//
// A small heap gets more room. Under load it would be collected several times a second, which
// delays more than one request in a hundred. A large heap gets less, and the least for its cached
// values, which have no pointers and cost the collector almost nothing. cached returns their bytes.
// room returns the size to which a small heap may grow. While memory is short, Go's soft limit starts collections sooner.
//
// pace returns at once if GOGC or the embedding program has chosen a percentage.
func pace(ctx context.Context, cached, room func() int64) {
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
	// A periodic check would leave a small heap's percentage in force while the heap grows.
	collected, recheck := nextCollection(), time.After(recheckDelay)
	for {
		set(gcPercent(liveHeap(), cached(), room()))
		select {
		case <-ctx.Done():
			return
		case <-collected:
			collected, recheck = nextCollection(), time.After(recheckDelay)
		case <-recheck:
		}
	}
}

// nextCollection returns a channel that is closed after a garbage collection. One that is already
// running does not count.
func nextCollection() <-chan struct{} {
	done := make(chan struct{})
	runtime.AddCleanup(new(*byte), func(done chan struct{}) { close(done) }, done)
	return done
}

func liveHeap() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// gcPercent changes in steps, so that a steady heap has a steady setting. room is the size to which a small heap may grow.
func gcPercent(live, cached, room int64) int {
	live = max(live, smallestHeapGoal)
	if multiple := room/live - 1; multiple > 1 {
		return int(multiple * 100)
	}
	cached = min(cached, live) // it is more recent
	least := (cached*cachedGCPercent + (live-cached)*otherGCPercent) / live
	return int(min(max(ampleHeadroom*100/live, least), defaultGCPercent) / 5 * 5)
}
