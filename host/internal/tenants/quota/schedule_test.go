package quota

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestFirstWriteAfterAPauseSeesOtherInstances(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		redis := newRedis(t)
		idle, busy := New(redis, "ns", 1000, nil), New(redis, "ns", 1000, nil)
		idle.report(t.Context())
		reserve(t, busy, 1000)
		time.Sleep(maxEstimateAge)
		if idle.Reserve(1) == nil {
			t.Error("a write was admitted although another instance has used the quota")
		}
		redis.scan = func() int64 { return 0 }
		measure(t, "a", busy)
		time.Sleep(maxEstimateAge)
		if err := idle.Reserve(1); err != nil {
			t.Errorf("after the space was freed: %v", err)
		}
	})
}

// recordedScans finds what sizes lists, and counts how often each namespace is measured.
type recordedScans struct {
	*stagedRedis
	sizes map[string]int64

	mu       sync.Mutex
	scans    int
	measured map[string]int
}

func (r *recordedScans) ScanStorage(_ context.Context, namespaces []string, _ func(string, []string), _ func() error) (map[string]int64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.scans++
	for _, name := range namespaces {
		r.measured[name]++
	}
	return r.sizes, nil
}

// during returns what is measured while wait runs.
func (r *recordedScans) during(wait func()) (scans int, measured map[string]int) {
	r.mu.Lock()
	r.scans, r.measured = 0, map[string]int{}
	r.mu.Unlock()
	wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	scans, measured, r.measured = r.scans, r.measured, map[string]int{}
	return scans, measured
}

func TestIdleNamespacesTakeTurnsInTheScans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, rounds, periods = 3200, 3, 6
		redis := &recordedScans{stagedRedis: newRedis(t), sizes: map[string]int64{"half full": limit / 2}, measured: map[string]int{}}
		names := []string{"growing", "half full"}
		for i := range rounds*idlePerScan - len(names) {
			names = append(names, fmt.Sprint("idle", i))
		}
		var growing *Quota
		for range 2 { // instances
			var quotas []*Quota
			for _, name := range names {
				quotas = append(quotas, New(redis, name, limit, nil))
			}
			growing = quotas[0]
			m := &Monitor{Redis: redis, Log: slog.New(slog.DiscardHandler)}
			go m.Run(t.Context(), func() []*Quota { return slices.Clone(quotas) })
			time.Sleep(routineScan / 2)
		}
		time.Sleep(rounds * routineScan)
		scans, measured := redis.during(func() {
			for range periods * 3 {
				reserve(t, growing, limit/steps+1)
				time.Sleep(routineScan / 3)
			}
		})
		for _, name := range names {
			least, most := periods/rounds-1, periods/rounds+1
			if name == "growing" || name == "half full" {
				least, most = periods-1, periods+1
			}
			if n := measured[name]; n < least || n > most {
				t.Errorf("%s was measured %d times, want %d to %d", name, n, least, most)
			}
		}
		if scans > 2*periods {
			t.Errorf("two instances made %d scans in %d periods", scans, periods)
		}
	})
}

func TestFullNamespaceOnOneInstanceLeavesScansToAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 3200
		redis := &recordedScans{stagedRedis: newRedis(t), sizes: map[string]int64{"first": limit, "second": limit}, measured: map[string]int{}}
		var quotas []*Quota
		for _, name := range []string{"first", "second"} {
			q, m := New(redis, name, limit, nil), &Monitor{Redis: redis, Log: slog.New(slog.DiscardHandler)}
			quotas = append(quotas, q)
			go m.Run(t.Context(), func() []*Quota { return []*Quota{q} })
			time.Sleep(tick / 5) // whole milliseconds, so that Redis's rounding does not decide who is due first
		}
		for range 10 {
			_, measured := redis.during(func() {
				for range 50 {
					for _, q := range quotas {
						_ = q.Reserve(limit) // refused, which makes a scan due
					}
					time.Sleep(minRest / 10)
				}
			})
			if measured["first"] == 0 || measured["second"] == 0 {
				t.Fatalf("scans in 5 s: %v", measured)
			}
		}
	})
}
