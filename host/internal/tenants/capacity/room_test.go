package capacity

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/instance/backend"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/tests/support/redistest"
)

func TestExcessOfAFullRedis(t *testing.T) {
	for name, c := range map[string]struct {
		used         []int64 // of 1000, by primary
		cached, want int64
	}{
		"below the high mark":         {[]int64{899}, 800, 0},
		"full of caches":              {[]int64{950}, 800, 150},
		"one full primary":            {[]int64{100, 900, 500}, 2400, 300},
		"caches have less than half":  {[]int64{920}, 20, 0},
		"caches have all the room":    {[]int64{950}, 50, 25},
		"other data is above 95 %":    {[]int64{1000}, 40, 30},
		"other data exceeds the most": {[]int64{1100}, 40, 0},
	} {
		var servers []l1.MemoryLimit
		for _, used := range c.used {
			servers = append(servers, l1.MemoryLimit{MaxBytes: 1000, UsedBytes: used})
		}
		if got := excessOf(servers, c.cached); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestLargestTenantsAreLeveled(t *testing.T) {
	held := map[string]int64{"a1": 300, "a2": 100, "b": 350, "c": 50, "d": 0}
	for excess, want := range map[int64]map[string]int64{
		40:   {"a1": 30, "a2": 10},
		350:  {"a1": 150, "a2": 50, "b": 150},
		9000: {"a1": 300, "a2": 100, "b": 350, "c": 50},
	} {
		if got := sharesOf(held, excess, func(name string) string { return name[:1] }); !maps.Equal(got, want) {
			t.Errorf("an excess of %d: got %v, want %v", excess, got, want)
		}
	}
}

// filling is a Redis whose memory is what the test has added.
type filling struct {
	Redis
	policy string
	used   atomic.Int64

	err      error // of each reading
	readings atomic.Int64
}

func (r *filling) MemoryLimits(context.Context) ([]l1.MemoryLimit, error) {
	time.Sleep(time.Millisecond)
	r.readings.Add(1)
	return []l1.MemoryLimit{{Policy: r.policy, MaxBytes: 1_000_000, UsedBytes: r.used.Load()}}, r.err
}

// Eval answers as if no scan had published a ceiling.
func (r *filling) Eval(context.Context, *l1.RecordScript, string, ...string) ([]string, error) {
	return []string{""}, nil
}

// watching returns a monitor that has read the memory of redis. It must be called in a bubble.
func watching(t *testing.T, redis *filling) *Monitor {
	m := &Monitor{opts: Options{Redis: redis}, gate: newGate()}
	go m.watchMemory(t.Context(), make(chan struct{}, 1))
	time.Sleep(10 * time.Millisecond)
	return m
}

func TestLargeValueIsRefusedOnlyIfAnEvictionComesOrItWouldFillRedis(t *testing.T) {
	for _, c := range []struct {
		used, bytes int64
		want        bool
	}{{880_000, 100_000, true}, {880_000, 130_000, false}, {910_000, 40_000, true}, {910_000, 50_000, false}} {
		synctest.Test(t, func(t *testing.T) {
			redis := &filling{policy: "noeviction"}
			redis.used.Store(c.used)
			m := watching(t, redis)
			// A prediction that counted the bytes would turn the later answers into refusals.
			if first, second, got := m.HasRoom(c.bytes), m.HasRoom(c.bytes), m.TryReserve(c.bytes); first != c.want || second != c.want || got != c.want {
				t.Errorf("%+v: predicted %t and %t, and admitted %t", c, first, second, got)
			}
		})
	}
}

func TestRedisThatRefusesInfoIsSeldomAskedAndAdmitsAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		redis := &filling{policy: "noeviction", err: errors.New("NOPERM")}
		m := watching(t, redis)
		time.Sleep(time.Minute)
		if got, most := redis.readings.Load(), int64(time.Minute/checkInterval)+1; got > most || !m.TryReserve(1<<40) {
			t.Errorf("a write was refused, or %d readings in a minute are more than %d", got, most)
		}
	})
}

// Nothing is evicted here, as if all writes arrived during one scan.
func TestCachesLeaveRoomForStoresAtAnyRate(t *testing.T) {
	const instances, write, offered = 6, 1000, 1_000_000
	for policy, want := range map[string]int64{"noeviction": 950_000, "volatile-lru": instances * offered} {
		synctest.Test(t, func(t *testing.T) {
			redis := &filling{policy: policy}
			var writers sync.WaitGroup
			for range instances {
				m := &Monitor{opts: Options{Redis: redis}, gate: newGate()}
				go m.watchMemory(t.Context(), make(chan struct{}, 1))
				writers.Go(func() {
					time.Sleep(time.Second / 2)
					for range offered / write {
						if m.TryReserve(write) {
							redis.used.Add(write)
						}
					}
				})
			}
			writers.Wait()
			if got := redis.used.Load(); got < want-write || got > want+instances*2*write {
				t.Errorf("with %s, Redis holds %d bytes, want about %d", policy, got, want)
			}
		})
	}
}

// connected starts a Redis for a service that has no tenants and no quotas.
func connected(t *testing.T) (*redistest.Server, *l1.Client, Options) {
	server, log := redistest.Start(t), slog.New(slog.DiscardHandler)
	cfg, err := config.Load("test.yaml", strings.NewReader(fmt.Sprintf(`{ version: 1, redis: { addresses: %q, command-timeout: 10s },
		listen: { http: { address: "127.0.0.1:8080" } },
		namespaces: { floors: { type: versioned-cache }, large: {}, small: {}, store: { type: store } } }`, server.Addr)), nil)
	if err != nil {
		t.Fatal(err)
	}
	redis, err := backend.Connect(cfg, log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { redis.Close() })
	if err := redis.Probe(t.Context()); err != nil {
		t.Fatal(err)
	}
	return server, redis, Options{Redis: redis, Config: func() *config.Config { return cfg }, Catalog: catalog.New(catalog.Options{}), Log: log}
}

func TestCachesGetRoomBesideOtherDataAboveTheUsualCeiling(t *testing.T) {
	ctx := t.Context()
	server, redis, options := connected(t)
	server.Do(t, "SETRANGE", "another application", "60000000", "x")
	servers, err := redis.MemoryLimits(ctx)
	if err != nil {
		t.Fatal(err)
	}
	percent := servers[0].UsedBytes / 96
	server.Do(t, "CONFIG", "SET", "maxmemory", fmt.Sprint(100*percent))
	if _, err := New(options).evict(ctx); err != nil {
		t.Fatal(err)
	}

	other, full := New(options), make(chan struct{}, 1)
	running, stop := context.WithTimeout(ctx, 30*time.Second)
	var task sync.WaitGroup
	defer task.Wait()
	defer stop()
	task.Go(func() { other.watchMemory(running, full) })
	if !wait.For(running, full) {
		t.Fatal("Redis was not found full")
	}
	if !other.HasRoom(percent) || other.HasRoom(3*percent) {
		t.Errorf("room for 1 %% of maxmemory: %t, and for 3 %%: %t", other.HasRoom(percent), other.HasRoom(3*percent))
	}
}

// The largest cache has only tombstones, and Redis already refuses writes.
func TestRedisThatIsAlreadyFullMakesRoom(t *testing.T) {
	ctx := t.Context()
	server, redis, options := connected(t)
	var err error
	text := strings.Repeat("x", 50_000)
	for name, count := range map[string]int{"floors": 100, "large": 60, "small": 2, "store": 10} {
		in := redis.Namespace(name, entry.NewNodeID())
		for i := range count {
			if name == "floors" {
				_, _, err = in.DropIfNewer(ctx, fmt.Sprint(i, text), 1, l1.Remains{TombstoneTTL: time.Hour})
			} else {
				_, err = in.PutIfNewer(ctx, fmt.Sprint(i), l1.Fill{State: entry.Value, TTL: time.Hour, Version: 1, Body: entry.Body{Payload: text}}, false, name == "store")
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	servers, err := redis.MemoryLimits(ctx)
	if err != nil {
		t.Fatal(err)
	}
	server.Do(t, "CONFIG", "SET", "maxmemory", fmt.Sprint(servers[0].UsedBytes-500_000))

	evicted := make(chan string, 100)
	options.Evicted = func(namespace string, bytes int64) {
		if bytes > 0 {
			evicted <- namespace
		}
	}
	m := New(options)
	full := make(chan struct{}, 1)
	full <- struct{}{}
	running, stop := context.WithTimeout(ctx, 30*time.Second)
	var task sync.WaitGroup
	defer task.Wait()
	defer stop()
	task.Go(func() { m.makeRoom(running, full) })
	select {
	case name := <-evicted:
		if name != "large" {
			t.Errorf("%s was evicted from", name)
		}
	case <-running.Done():
		t.Fatal("nothing was evicted")
	}
	server.Do(t, "SET", "another key", text)
	for name, want := range map[string]string{"floors": "100", "small": "2", "store": "10"} {
		if got := server.Do(t, "EVAL", "return #redis.call('KEYS', ARGV[1])", "0", "*}"+name+":*"); strings.Trim(got, ":\r\n") != want {
			t.Errorf("%s has %s keys, want %s", name, got, want)
		}
	}
}
