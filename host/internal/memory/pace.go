package memory

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	defaultGCPercent = 100
	minGCPercent     = 50
	// smallestHeapGoal is Go's at the default percentage. It grows with the percentage.
	smallestHeapGoal = 4 << 20
	// ampleHeadroom is the garbage per cycle above which more of it saves little CPU time.
	ampleHeadroom = 64 << 20
)

// Pace chooses how much garbage starts a collection, until ctx ends. Go's default lets the heap double.
//
// A small heap gets more room. Under load it would be collected several times a second, which
// delays more than one request in a hundred. A large heap gets only half of its size. It consists
// mostly of cached values, which have no pointers and cost the collector little.
//
// Pace returns at once if GOGC or the embedding program has chosen a percentage.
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
	room := min(ampleHeadroom, available()/8)
	// A timer would leave a small heap's percentage in force while the heap grows.
	for {
		collected := nextCollection()
		set(gcPercent(liveHeap(), room))
		select {
		case <-ctx.Done():
			return
		case <-collected:
		}
	}
}

// nextCollection returns a channel that is closed after a garbage collection.
func nextCollection() <-chan struct{} {
	done := make(chan struct{})
	runtime.AddCleanup(new(*byte), func(done chan struct{}) { close(done) }, done)
	return done
}

// gcPercent changes in steps, so that a steady heap has a steady setting. room is the most
// garbage that a small heap gets.
func gcPercent(live, room int64) int {
	live = max(live, smallestHeapGoal)
	if multiple := room / live; multiple > 1 {
		return int(multiple * 100)
	}
	percent := ampleHeadroom * 100 / live / 10 * 10
	return int(min(max(percent, minGCPercent), defaultGCPercent))
}
