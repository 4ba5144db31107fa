// Package memory fits the Go runtime into the memory limit of its container.
package memory

import (
	"context"
	"log/slog"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const (
	// Go's soft limit stays between these percentages of the container's limit.
	// The remainder is for loaders, whose memory the garbage collector cannot see.
	minPercent = 60
	maxPercent = 90

	adjustInterval = 2 * time.Second
)

// ContainerLimit returns the memory limit of this process's cgroup (v1 or v2) in
// bytes. It returns 0 if there is no limit or the limit cannot be read.
func ContainerLimit() int64 {
	limit, err := memlimit.FromCgroup()
	if err != nil {
		return 0
	}
	return int64(min(limit, math.MaxInt64))
}

// Follow keeps Go's soft memory limit below containerLimit until ctx ends, and
// then removes it. It returns at once if the container has no limit, or if
// GOMEMLIMIT or the embedding program has already chosen one.
func Follow(ctx context.Context, containerLimit func() int64, log *slog.Logger) {
	limit := containerLimit()
	if limit == 0 || os.Getenv("GOMEMLIMIT") != "" || debug.SetMemoryLimit(-1) != math.MaxInt64 {
		return
	}
	log.Info("Go memory limit follows the cgroup; set GOMEMLIMIT to override",
		"cgroup-bytes", limit, "go-bytes", softLimit(limit, liveHeap()))
	defer debug.SetMemoryLimit(math.MaxInt64)
	for {
		debug.SetMemoryLimit(softLimit(limit, liveHeap()))
		select {
		case <-ctx.Done():
			return
		case <-time.After(adjustInterval):
			limit = containerLimit() // containers can be resized while they run
		}
	}
}

// softLimit grows with the live heap, because a limit below it frees nothing and
// makes the garbage collector run continuously.
func softLimit(container, live int64) int64 {
	if container == 0 {
		return math.MaxInt64
	}
	return min(max(live+live/2, container/100*minPercent), container/100*maxPercent)
}

func liveHeap() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}
