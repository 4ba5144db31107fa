package quota

import (
	"context"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
)

func TestCleanupFreesUnusedTags(t *testing.T) {
	redis := newRedis(t)
	redis.scan = func() int64 { return 0 }
	tagID := func() string {
		ids, err := redis.Namespace("ns", entry.NewNodeID()).TagIDs(t.Context(), []string{"without entries"}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		return ids[0]
	}
	q := New(redis, "ns", 1000, nil)
	q.Evict = func(context.Context, []string, cache.Eviction) (cache.Freed, error) { return cache.Freed{}, nil }
	q.HasTags = true
	id := tagID()
	if measure(t, "a", q); tagID() != id {
		t.Error("a namespace with room was cleaned up")
	}
	reserve(t, q, 990)
	if measure(t, "b", q); tagID() == id {
		t.Error("the tag still counts toward the full quota")
	}
}

// evicting returns a cache's quota, and the goal of its last eviction. That frees what it is asked to, up to evictable.
func evicting(redis Redis, evictable int64) (*Quota, *cache.Eviction) {
	q, last := New(redis, "ns", 3200, nil), new(cache.Eviction)
	q.Evict = func(_ context.Context, _ []string, goal cache.Eviction) (cache.Freed, error) {
		*last = goal
		bytes := min(goal.Free, evictable)
		return cache.Freed{Entries: int(bytes), Bytes: bytes, EvictedBytes: bytes}, nil
	}
	return q, last
}

func TestOnlyAMeasurementDecidesAnEviction(t *testing.T) {
	for name, c := range map[string]struct {
		before, during, refused, measured int64 // bytes
		evicted, estimate                 int64
	}{
		"expired entries":    {before: 3200, measured: 2799, estimate: 2799},
		"at the high mark":   {before: 2800, measured: 2800, evicted: 400, estimate: 2400},
		"unknown data":       {measured: 5000, evicted: 2600, estimate: 2400},
		"filling fast":       {before: 2500, during: 100, measured: 2600, evicted: 400, estimate: 2200},
		"outrun":             {before: 3200, refused: 1600, measured: 3200, evicted: 1600, estimate: 1600},
		"a large value":      {before: 1900, refused: 1500, measured: 1900, evicted: 300, estimate: 1600},
		"a value never fits": {before: 2700, refused: 3201, measured: 2700, estimate: 2700},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				redis := newRedis(t)
				q, goal := evicting(redis, math.MaxInt64)
				other := New(redis, "ns", 3200, nil)
				reserve(t, q, c.before)
				_ = q.Reserve(c.refused)
				redis.scan = func() int64 {
					reserve(t, other, c.during)
					return c.measured
				}
				measure(t, "a", q)
				if got := q.Figures(); goal.Free != c.evicted || got.UsedBytes != c.estimate {
					t.Errorf("got %+v after %+v, want %d bytes evicted and %d left", got, *goal, c.evicted, c.estimate)
				}
			})
		})
	}
}

func TestWriteIsNotRefusedForRoomThatAnotherInstanceHasMade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		redis := newRedis(t)
		scanner, _ := evicting(redis, math.MaxInt64)
		writer := New(redis, "ns", 3200, nil)
		reserve(t, writer, 3200)
		redis.scan = func() int64 { return 3200 }
		measure(t, "a", scanner)
		reserve(t, writer, 800)
	})
}

func TestMeasuredExcessCausesOneScan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		redis := newRedis(t)
		q, _ := evicting(redis, 0) // full of tombstones
		redis.scan = func() int64 { return 3000 }
		measure(t, "measures", New(redis, "ns", 3200, nil))
		q.report(t.Context())
		if !q.scanDue() {
			t.Error("no scan is due for a cache that another instance has left full")
		}
		measure(t, "evicts", q)
		if q.scanDue() {
			t.Error("another scan is due at once, although the last could free nothing")
		}
	})
}

func TestSuspendedCacheKeepsItsValues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		redis := newRedis(t)
		q, goal := evicting(redis, math.MaxInt64)
		q.Versioned(nil, policy.Policy{Type: policy.VersionedCache})
		if _, err := q.suspend(t.Context(), time.Hour); err != nil {
			t.Fatal(err)
		}
		redis.scan = func() int64 { return 6400 }
		measure(t, "a", q)
		if *goal != (cache.Eviction{}) {
			t.Errorf("the goal is %+v", *goal)
		}
	})
}

func TestLongScansRestUnlessACacheOutrunsThem(t *testing.T) {
	for refused, rests := range map[int64]bool{0: true, 400: true, 800: false} {
		synctest.Test(t, func(t *testing.T) {
			redis := newRedis(t)
			q, _ := evicting(redis, math.MaxInt64)
			reserve(t, q, 3200)
			_ = q.Reserve(refused)
			redis.scan = func() int64 {
				time.Sleep(10 * time.Second)
				return 3200
			}
			if done, err := (&Monitor{Redis: redis}).scan(t.Context(), []*Quota{q}); !done {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			if done, err := (&Monitor{Redis: redis}).scan(t.Context(), []*Quota{q}); done == rests || err != nil {
				t.Errorf("with %d refused bytes, another instance scans a second later: %t, %v", refused, done, err)
			}
		})
	}
}
