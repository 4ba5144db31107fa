package capacity

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/tests/support/redistest"
)

// fakeRedis has one line of "name:value" fields for each primary.
type fakeRedis struct {
	Redis
	info  string
	reads int
}

func (r *fakeRedis) Info(context.Context) (servers []map[string]string, _ error) {
	r.reads++
	for line := range strings.Lines(r.info) {
		fields := map[string]string{}
		for field := range strings.FieldsSeq(line) {
			name, value, _ := strings.Cut(field, ":")
			fields[name] = value
		}
		servers = append(servers, fields)
	}
	return servers, nil
}

func (*fakeRedis) MemoryLimits(context.Context) ([]l1.MemoryLimit, error) { return nil, nil }

func monitorOf(redis Redis) *Monitor {
	cfg := &config.Config{Redis: config.Redis{Mode: "standalone", Addresses: []string{"127.0.0.1:1"}}}
	return &Monitor{opts: Options{Redis: redis, Config: func() *config.Config { return cfg }}, gate: newGate()}
}

func TestMemoryOfTheFullestPrimary(t *testing.T) {
	for info, want := range map[string]Memory{
		"used_memory:90 maxmemory:1000\nused_memory:9 maxmemory:10 maxmemory_policy:noeviction\nused_memory:999 maxmemory:0": {
			UsedBytes: 9, MaxBytes: 10, Policy: "noeviction", Primaries: 3},
		"used_memory:5 maxmemory:0\nused_memory:7 maxmemory:0": {UsedBytes: 7, Primaries: 2},
		"used_memory:5":                {UsedBytes: 5, MaxUnknown: true, Primaries: 1},
		"used_memory:5\nmaxmemory:100": {},
		"":                             {},
	} {
		if got, known := monitorOf(&fakeRedis{info: info}).Memory(t.Context()); got != want || known != (want != Memory{}) {
			t.Errorf("%q: got %+v, %v; want %+v", info, got, known, want)
		}
	}
}

func TestEvictionsAreRecent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		redis := new(fakeRedis)
		m := monitorOf(redis)
		for i, step := range []struct {
			after   time.Duration
			server  string
			evicted int
			want    Evictions
			reads   int
		}{
			{0, "a", 1000, Evictions{}, 1},
			{0, "a", 1001, Evictions{}, 1},
			{30 * time.Second, "a", 1060, Evictions{60, 30, 2, 60}, 2},
			{30 * time.Second, "promoted", 5000, Evictions{60, 60, 1, 60}, 3},
			{30 * time.Second, "promoted", 5030, Evictions{30, 60, 0.5, 90}, 4},
			{time.Hour, "promoted", 6030, Evictions{0, 1, 0, 1090}, 6},
		} {
			time.Sleep(step.after)
			redis.info = fmt.Sprintf("used_memory:1 run_id:%s evicted_keys:%d", step.server, step.evicted)
			if got, _ := m.RecentMemory(t.Context()); *got.Evictions != step.want || redis.reads != step.reads {
				t.Errorf("step %d: got %+v after %d reads, want %+v after %d", i, *got.Evictions, redis.reads, step.want, step.reads)
			}
		}
	})
}

func TestReadingAtStartupIsNotShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		redis := &fakeRedis{info: "used_memory:1 maxmemory:0"}
		m := monitorOf(redis)
		go m.Run(t.Context())
		synctest.Wait()
		redis.info = "used_memory:1 maxmemory:10"
		if got, _ := m.Memory(t.Context()); got.MaxBytes != 10 {
			t.Errorf("got %+v, want the present limit", got)
		}
	})
}

func TestMemoryOfACluster(t *testing.T) {
	primaries := redistest.StartMasters(t, 3, 0).Masters(t)
	for i, limit := range []string{"300mb", "100mb", "0"} {
		primaries[i].Do(t, "CONFIG", "SET", "maxmemory", limit)
	}
	redis := l1.Open(l1.Options{Mode: l1.Cluster, Addresses: []string{primaries[0].Addr}, CommandTimeout: 20 * time.Second,
		Logger: slog.New(slog.DiscardHandler)})
	defer redis.Close()
	if err := redis.Probe(t.Context()); err != nil {
		t.Fatal(err)
	}
	got, _ := monitorOf(redis).Memory(t.Context())
	if got.MaxBytes != 100<<20 || got.UsedBytes == 0 || got.Primaries != 3 || got.Evictions == nil {
		t.Errorf("got %+v", got)
	}
}
