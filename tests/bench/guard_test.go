package bench

import (
	"context"
	"crypto/tls"
	"math"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/redis/rueidis"
)

// counted is what operations cost the server.
type counted struct {
	scripts  int // run by the client
	trips    int // writes on the client's connections
	commands int // that the server ran
	all      map[string]int
}

// count runs n operations, one at a time, with all connections warm.
func count(t testing.TB, s *redistest.Server, w *wire, n int, op func(i int)) counted {
	t.Helper()
	before, writes := commands(t, s), w.writes.Load()
	for i := range n {
		op(i)
	}
	c := counted{trips: int(w.writes.Load() - writes), all: minus(commands(t, s), before)}
	c.scripts, c.commands = c.all["evalsha"]+c.all["eval"], total(c.all)
	return c
}

func wired(w *wire) func(*cache.Options, *l1.Options) {
	return func(_ *cache.Options, o *l1.Options) { o.Dial, o.Heartbeat = w.dial, time.Hour }
}

// TestCommandsPerOperation holds how many commands and round trips an
// operation takes.
func TestCommandsPerOperation(t *testing.T) {
	const n = 200
	s := redistest.Start(t)
	w1, w2 := &wire{address: s.Addr}, &wire{address: s.Addr}
	c := openCache(t, s, makesValue, wired(w1), noJitter)
	remote := openCache(t, s, neverLoads, wired(w2), withoutL2)
	get := func(c *instance, from cache.Source, i int) {
		key := missKey("key", int64(i))
		found, err := c.Get(background, key)
		if err != nil || found.Source != from || found.Value != missValue(key) {
			t.Fatalf("%s: %+v, %v", key, found, err)
		}
	}
	for i := n; i < n+50; i++ { // the server learns the scripts, the clients make all their connections
		get(c, cache.FromLoader, i)
		get(remote, cache.FromL1, i)
	}

	put := func(i int) { c.fill(t, []item{makeItem(i, 100)}) }
	drop := func(i int) {
		if err := c.Invalidate(background, makeItem(i, 100).key); err != nil {
			t.Fatal(err)
		}
	}
	put(0)
	drop(0)
	for _, test := range []struct {
		name           string
		wire           *wire
		trips, scripts int // per operation
		commands       int // those of scripts included
		op             func(i int)
	}{
		{"cold miss", w1, 2, 2, 9, func(i int) { get(c, cache.FromLoader, i) }},
		{"hit in L2", w1, 0, 0, 0, func(i int) { get(c, cache.FromL2, i) }},
		{"hit in L1", w2, 1, 0, 2, func(i int) { get(remote, cache.FromL1, i) }},
		{"put", w1, 1, 1, 5, put}, // one command looks for a store's value (I43)
		{"invalidation", w1, 1, 1, 5, drop},
	} {
		got := count(t, s, test.wire, n, test.op)
		if got.trips != n*test.trips || got.scripts != n*test.scripts || got.commands != n*test.commands {
			t.Errorf("%d × %s: %+v, want %d round trips, %d scripts and %d commands each", n, test.name, got, test.trips, test.scripts, test.commands)
		}
	}
}

// TestCommandsOfAside counts the peer of the cold miss in the same way, so that
// the figures of TestRatios can be checked.
func TestCommandsOfAside(t *testing.T) {
	const n = 200
	s := redistest.Start(t)
	w := &wire{address: s.Addr}
	aside := openAside(t, s, func(o *rueidis.ClientOption) {
		o.ForceSingleClient = true
		o.DialCtxFn = func(ctx context.Context, _ string, _ *net.Dialer, _ *tls.Config) (net.Conn, error) {
			return w.dial(ctx)
		}
	})
	get := func(i int) {
		key := missKey("them", int64(i))
		value, err := aside.Get(background, ttl, key, func(_ context.Context, key string) (string, error) { return missValue(key), nil })
		if err != nil || value != missValue(key) {
			t.Fatalf("%s: %q, %v", key, value, err)
		}
	}
	for i := n; i < n+50; i++ {
		get(i)
	}
	before, writes := commands(t, s), w.writes.Load()
	for i := range n {
		get(i)
	}
	t.Logf("%d × cold miss: %d round trips; the server ran %v", n, w.writes.Load()-writes, minus(commands(t, s), before))
}

// TestGetAllIsOneTrip holds that a batch is one round trip.
func TestGetAllIsOneTrip(t *testing.T) {
	s := redistest.Start(t)
	w := &wire{address: s.Addr}
	c := openCache(t, s, neverLoads, wired(w), withoutL2)
	items := makeItems(100, 100)
	c.fill(t, items)
	keys := make([]string, len(items))
	for i := range items {
		keys[i] = items[i].key
	}
	for _, it := range items { // the server learns the script, the client makes all its connections
		readWhole(t, c, it)
	}
	got := count(t, s, w, 1, func(int) {
		for i, item := range c.GetAll(background, keys) {
			if item.Err != nil || item.Lookup.Value != items[i].value {
				t.Fatal(item.Err, items[i].wrong(item.Lookup.Value))
			}
		}
	})
	if got.commands != len(keys)+1 || got.trips > 5 { // the write buffer may fill in between
		t.Errorf("%d commands in %d writes, want %d in at most 5; the server ran %v", got.commands, got.trips, len(keys)+1, got.all)
	}
}

// TestListingRunsNoScriptPerKey holds that a listing costs Redis one plain command for each key.
func TestListingRunsNoScriptPerKey(t *testing.T) {
	s := redistest.Start(t)
	w := &wire{address: s.Addr}
	c := openCache(t, s, neverLoads, wired(w))
	items := makeItems(500, 100)
	c.fill(t, items)
	keyspace := cache.NewKeyspace(c.Cache, c.client.Namespace(namespace, entry.NewNodeID()))
	listed := 0
	got := count(t, s, w, 1, func(int) {
		err := keyspace.Each(background, func(string) bool { return true }, func(keys []string) error {
			listed += len(keys)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	})
	if listed != len(items) || got.commands > len(items)+30 {
		t.Errorf("%d of %d keys were listed; the server ran %v", listed, len(items), got.all)
	}
}

// TestAllocations holds how many an operation of ours makes, in all goroutines.
func TestAllocations(t *testing.T) {
	if raceEnabled {
		t.Skip("the race detector allocates")
	}
	for name, most := range map[string]float64{
		"L2 hit": 0, "L1 hit of 100 B, one caller": 27, "cold miss": 83, "getAll of 100 from L1": 245,
		"HTTP hit in L2, 16 connections": 13, "call of a Wasm loader": 8, "call of a script in this process": 415,
	} {
		t.Run(name, func(t *testing.T) {
			ours := rows[slices.IndexFunc(rows, func(r row) bool { return r.name == name })].open(t)[0]
			alone := row{workers: 1}
			alone.run(t, ours, 100)
			if got := math.Floor(alone.run(t, ours, 1000).allocs); got > most {
				t.Errorf("%v allocations, want %v at most", got, most)
			}
		})
	}
}

// TestMemoryOfACopy holds that it keeps nothing of the entry that it was read from.
func TestMemoryOfACopy(t *testing.T) {
	if got := ourOverhead(t); got > 175 {
		t.Errorf("%.0f bytes beyond key and value, want 175 at most", got)
	}
}

// TestEverySideWorks has each side of the rows, and each guest with and without
// meters, do its job once: what is timed checks itself.
func TestEverySideWorks(t *testing.T) {
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			for _, s := range r.open(t) {
				r.run(t, s, 1)
			}
		})
	}
	for _, g := range growths {
		t.Run(g.name, func(t *testing.T) {
			for _, s := range g.open(t, redistest.Start(t), g.steps[1]) {
				row{workers: g.workers}.run(t, s, 1)
			}
		})
	}
	t.Run(gateName, func(t *testing.T) {
		pairs := metered(t, readFile(t, "testdata/kernels/kernels.wasm"), kernels...)
		pairs = append(pairs, metered(t, readFile(t, goGuest(t)), "json")...)
		for _, pair := range pairs {
			for _, s := range pair {
				row{workers: 1}.run(t, s, 1)
			}
		}
	})
}
