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

	"github.com/cocache/cocache/internal/wait"
)

const (
	// Go's soft limit stays between these percentages of the container's limit.
	// The remainder is for loaders, whose memory the garbage collector cannot see.
	minPercent = 60
	maxPercent = 90

	adjustInterval = 2 * time.Second
)

// Follow follows containerLimit until ctx ends, because a container can be resized while it runs.
// It calls resized after each change. It also keeps Go's soft memory limit below the container's,
// unless GOMEMLIMIT or the embedding program has chosen one, and removes that limit in the end.
func Follow(ctx context.Context, containerLimit func() Limit, resized func(), log *slog.Logger) {
	limit := containerLimit()
	ownsSoftLimit := os.Getenv("GOMEMLIMIT") == "" && debug.SetMemoryLimit(-1) == math.MaxInt64
	if ownsSoftLimit && limit.Bytes > 0 {
		log.Info("Go memory limit follows the cgroup; set GOMEMLIMIT to override",
			"cgroup-bytes", limit.Bytes, "go-bytes", softLimit(limit.Bytes, liveHeap()))
	}
	resized() // the limit may have changed during the start
	for {
		if ownsSoftLimit && limit.Bytes > 0 {
			debug.SetMemoryLimit(softLimit(limit.Bytes, liveHeap()))
		}
		wait.Sleep(ctx, adjustInterval)
		previous := limit
		limit = containerLimit()
		if ownsSoftLimit && previous.Bytes > 0 && (limit.Bytes == 0 || ctx.Err() != nil) {
			debug.SetMemoryLimit(math.MaxInt64)
		}
		if ctx.Err() != nil {
			return
		}
		if limit != previous {
			log.Info("the container's memory limit has changed", "cgroup-bytes", limit.Bytes)
			resized()
		}
	}
}

// softLimit grows with the live heap, because a limit below it frees nothing and
// makes the garbage collector run continuously.
func softLimit(container, live int64) int64 {
	return min(max(live+live/2, container/100*minPercent), container/100*maxPercent)
}

func liveHeap() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}
