package quota

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/l1"
)

// stagedRedis runs the real scripts, and lets the test decide what happens during a scan.
type stagedRedis struct {
	*l1.Client
	scan func() int64
	down atomic.Bool
}

func (r *stagedRedis) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error) {
	if r.down.Load() {
		return nil, l1.ErrDown
	}
	return r.Client.Eval(ctx, s, key, args...)
}

func (r *stagedRedis) ScanStorage(_ context.Context, _ []string, visit func(string, []string), _ func() error) (map[string]int64, error) {
	visit("ns", []string{"key"})
	return map[string]int64{"ns": r.scan()}, nil
}

func newRedis(t *testing.T) *stagedRedis {
	server := embedded.New()
	t.Cleanup(server.Close)
	client := l1.Open(l1.Options{Mode: l1.Standalone, Addresses: []string{"embedded"}, Dial: server.Dial,
		CommandTimeout: time.Minute, Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(client.Close)
	return &stagedRedis{Client: client}
}

func reserve(t *testing.T, q *Quota, bytes int64) {
	t.Helper()
	if err := q.Reserve(bytes); err != nil {
		t.Fatal(err)
	}
	q.report(t.Context())
}

func measure(t *testing.T, id string, q *Quota) {
	t.Helper()
	if err := (&Monitor{Redis: q.redis}).measure(t.Context(), id, []*Quota{q}); err != nil {
		t.Fatal(err)
	}
}

// No Monitor runs here, as if all writes arrived between two of its ticks.
func TestOvershootIsBoundedAtAnyRate(t *testing.T) {
	const limit, instances, writers, largest = 1 << 20, 5, 4, 8 << 10
	redis := newRedis(t)
	var admitted atomic.Int64
	var all sync.WaitGroup
	for i := range uint64(instances) {
		q := New(redis, "ns", limit, nil)
		for j := range uint64(writers) {
			all.Go(func() {
				random := rand.New(rand.NewPCG(i, j))
				for offered := int64(0); offered < limit; {
					size := 1 + random.Int64N(largest)
					if offered += size; q.Reserve(size) == nil {
						admitted.Add(size)
					}
				}
			})
		}
	}
	all.Wait()
	if got, most := admitted.Load(), int64(limit+instances*(limit/steps+largest)); got < limit-largest || got > most {
		t.Errorf("admitted %d bytes, want %d to %d", got, limit-largest, most)
	}
}

func TestScanKeepsWritesThatItMayHaveMissed(t *testing.T) {
	redis := newRedis(t)
	scanner, writer := New(redis, "ns", 1000, nil), New(redis, "ns", 1000, nil)
	reserve(t, writer, 500)
	if scanner.Figures().Measured {
		t.Error("usage counts as measured before the first scan")
	}
	redis.scan = func() int64 {
		reserve(t, writer, 30)
		return 200 // the rest was deleted
	}
	measure(t, "a", scanner)
	if got := scanner.Figures(); got.UsedBytes != 230 || !got.Measured {
		t.Errorf("after the scan: %+v, want 230 measured bytes", got)
	}
}

func TestScanDoesNotCountWritesTwice(t *testing.T) {
	redis := newRedis(t)
	q := New(redis, "ns", 1000, nil)
	redis.scan = func() int64 {
		reserve(t, q, 600)
		return 600
	}
	measure(t, "a", q)
	reserve(t, q, 400)
}

func TestOvertakenScanIsIgnored(t *testing.T) {
	redis := newRedis(t)
	slow, fast := New(redis, "ns", 1000, nil), New(redis, "ns", 1000, nil)
	redis.scan = func() int64 {
		reserve(t, fast, 900)
		redis.scan = func() int64 { return 900 }
		measure(t, "fast", fast) // which resets the count of writes since "slow" began
		return 0
	}
	measure(t, "slow", slow)
	if got := slow.Figures().UsedBytes; got != 900 {
		t.Errorf("the estimate is %d, want 900", got)
	}
}

func TestScanDoesNotRestoreAPurgedRecord(t *testing.T) {
	redis := newRedis(t)
	remove := func() string {
		reply, err := redis.Eval(t.Context(), l1.NewRecordScript("purge", "return {tostring(redis.call('DEL', KEYS[1]))}"), "!storage:ns")
		if err != nil {
			t.Fatal(err)
		}
		return reply[0]
	}
	redis.scan = func() int64 {
		if remove() != "1" {
			t.Error("the scan began without a record")
		}
		return 100
	}
	measure(t, "a", New(redis, "ns", 1000, nil))
	if remove() != "0" {
		t.Error("the end of the scan created the record again")
	}
}

func TestOneInstanceScansAtATime(t *testing.T) {
	redis := newRedis(t)
	monitor, quotas, scans := &Monitor{Redis: redis}, []*Quota{New(redis, "ns", 1000, nil)}, 0
	redis.scan = func() int64 {
		if scans++; scans == 1 {
			if done, err := monitor.scan(t.Context(), quotas); done || err != nil {
				t.Errorf("the second scan: done = %v, error %v", done, err)
			}
		}
		return 0
	}
	if done, err := monitor.scan(t.Context(), quotas); !done || err != nil || scans != 1 {
		t.Errorf("%d scans, error %v", scans, err)
	}
}

func TestLostRecordIsNotZero(t *testing.T) {
	redis := newRedis(t)
	q := New(redis, "ns", 1000, nil)
	redis.scan = func() int64 { return 990 }
	measure(t, "a", q)
	if _, err := redis.Eval(t.Context(), l1.NewRecordScript("evict", "redis.call('DEL', KEYS[1]) return {}"), "!storage:ns"); err != nil {
		t.Fatal(err)
	}
	q.report(t.Context())
	if err := q.Reserve(100); err == nil || q.Figures().Measured || !q.scanDue() {
		t.Errorf("Reserve returned %v with %+v; want a refusal and a new scan", err, q.Figures())
	}
}

func TestUnreachableEstimate(t *testing.T) {
	redis := newRedis(t)
	q := New(redis, "ns", 1000, nil)
	redis.down.Store(true)
	for range 10 {
		reserve(t, q, 100)
	}
	if over, ok := errors.AsType[*problem.QuotaError](q.Reserve(1)); !ok || *over != (problem.QuotaError{MaxBytes: 1000, UsedBytes: 1000, NeededBytes: 1}) {
		t.Errorf("got %v, want the instance to enforce the limit by itself", over)
	}
	redis.down.Store(false)
	q.report(t.Context())
	other := New(redis, "ns", 1000, nil)
	if other.report(t.Context()); other.Figures().UsedBytes != 1000 {
		t.Errorf("after the outage, another instance sees %+v", other.Figures())
	}
}

func TestReloadKeepsUsage(t *testing.T) {
	redis := newRedis(t)
	before := New(redis, "ns", 1000, nil)
	reserve(t, before, 1000)
	raised := New(redis, "ns", 1500, before)
	if raised.Reserve(501) == nil || raised.Reserve(500) != nil {
		t.Errorf("want exactly 500 free bytes, have %+v", raised.Figures())
	}
}

func TestHasRoomCountsNothing(t *testing.T) {
	q := New(newRedis(t), "ns", 1000, nil)
	reserve(t, q, 600)
	if !q.HasRoom(400) || q.HasRoom(401) {
		t.Errorf("HasRoom is %t for the rest of the quota, and %t for one byte more", q.HasRoom(400), q.HasRoom(401))
	}
	if f := q.Figures(); f.UsedBytes != 600 || f.Refused != 0 {
		t.Errorf("after HasRoom: %+v", f)
	}
}
