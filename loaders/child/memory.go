package child

import (
	"fmt"
	"sync"
	"time"
)

// watchInterval is how often WatchMemory measures a process.
const watchInterval = 20 * time.Millisecond

var limitIgnored = sync.OnceValue(probeLimit)

// CheckLimit returns an error if the kernel accepts Limit but does not enforce it, as gVisor
// does. The caller should then log the error and use WatchMemory.
func CheckLimit() error {
	if limitIgnored() {
		return fmt.Errorf("the kernel does not enforce RLIMIT_DATA; resident memory is checked every %v instead, "+
			"so a loader can briefly exceed loader.limits.max-memory", watchInterval)
	}
	return nil
}

// WatchMemory returns true as soon as a process has more than limit bytes resident, or false
// when done is closed.
func WatchMemory(pid int, limit int64, done <-chan struct{}) bool {
	tick := time.NewTicker(watchInterval)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return false
		case <-tick.C:
			if resident, _, err := Memory(pid); err == nil && resident > limit {
				return true
			}
		}
	}
}
