// Package yields counts how often a function lets other goroutines run.
package yields

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// During calls f with one processor, and returns the turns that another goroutine got meanwhile.
// The test must not be parallel.
func During(f func()) int {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var turns atomic.Int64
	var done atomic.Bool
	var other sync.WaitGroup
	defer other.Wait()
	defer done.Store(true)
	other.Go(func() {
		for ; !done.Load(); runtime.Gosched() {
			turns.Add(1)
		}
	})
	f()
	return int(turns.Load())
}
