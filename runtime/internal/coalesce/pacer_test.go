package coalesce

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// sizesOf returns the sizes of the batches for one request every 100 µs, if each round trip takes that long.
func sizesOf(requests int, trip time.Duration) (sizes []int, slowest time.Duration) {
	var p Pacer[int, int]
	var callers sync.WaitGroup
	var mu sync.Mutex
	for n := range requests {
		callers.Go(func() {
			began := time.Now()
			b, index := p.Join(n, true)
			if index == 0 {
				p.Send(b, func(requests []int) ([]int, []error) {
					time.Sleep(trip)
					mu.Lock()
					defer mu.Unlock()
					sizes = append(sizes, len(requests))
					return requests, nil
				})
			}
			<-b.Done
			mu.Lock()
			defer mu.Unlock()
			slowest = max(slowest, time.Since(began))
		})
		time.Sleep(100 * time.Microsecond)
	}
	callers.Wait()
	return sizes, slowest
}

func TestRequestsWaitOnlyForASlowServer(t *testing.T) {
	for _, c := range []struct {
		trip, maxWait time.Duration
		gathers       bool
	}{{slowTrip / 2, 0, false}, {2 * slowTrip, 2 * slowTrip, true}, {10 * maxWait, maxWait, true}} {
		synctest.Test(t, func(t *testing.T) {
			sizes, slowest := sizesOf(1000, c.trip)
			if largest := slices.Max(sizes); largest > 1 != c.gathers || slowest > c.trip+c.maxWait {
				t.Errorf("round trips of %v: the largest batch has %d requests, and the slowest takes %v", c.trip, largest, slowest)
			}
		})
	}
}
