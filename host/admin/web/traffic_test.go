package web_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/figures"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

// space is a namespace whose figures move as those of a real one under load do.
type space struct {
	admin.NamespaceState
	steady  func(f *figures.Figures, seconds uint64) // instead of what follows
	base    float64                                  // reads per second
	phase   float64                                  // of its day
	warm    float64                                  // share of L2 when nothing happens
	fails   float64                                  // share of loads that fail
	limited float64                                  // requests refused, per second
	reset   time.Duration                            // when its copies were last dropped
	dice    *rand.Rand
}

// shop are the namespaces of somebody who sells things.
func shop() []*space {
	rows := []struct {
		name, kind, engine string
		base, fails        float64
	}{
		{"carts", "store", "", 310, 0}, {"exchange-rates", "cache", "js", 95, 0}, {"feature-flags", "cache", "js", 5200, 0},
		{"images", "cache", "process", 740, 0}, {"orders", "versioned-cache", "wasm", 420, 0}, {"prices", "versioned-cache", "js", 3100, 0},
		{"products", "cache", "wasm", 8400, 0.002}, {"recommendations", "cache", "process", 260, 0.35}, {"sessions", "store", "", 6100, 0},
		{"tags", "set-store", "", 48, 0}, {"users", "cache", "wasm", 11800, 0}, {"users-with-organization", "join", "", 0, 0},
	}
	spaces := make([]*space, len(rows))
	for i, r := range rows {
		spaces[i] = newSpace(r.name, r.kind, r.engine, r.base, r.fails, uint64(i))
	}
	spaces[7].limited = 3
	spaces[7].Loader.Status = "failing"
	spaces[7].Loader.LastError = &figures.Failure{At: epoch.Add(-7 * time.Second), Message: "the model answered 503 Service Unavailable"}
	return spaces
}

// crowd are as many namespaces as one process may have.
func crowd(n int) []*space {
	kinds := []string{"cache", "cache", "cache", "versioned-cache", "store", "set-store", "versioned-store", "join"}
	engines := []string{"wasm", "js", "process"}
	spaces := make([]*space, n)
	for i := range spaces {
		kind, engine, fails := kinds[i%len(kinds)], "", 0.0
		if i%len(kinds) < 4 {
			engine = engines[i%len(engines)]
		}
		if i%100 == 1 {
			fails = 0.2
		}
		base := 2000 / (1 + float64(i*7919%n)/3) // few are busy, most are not
		spaces[i] = newSpace(fmt.Sprintf("tenant-%03d.%s", i, []string{"users", "orders", "prices"}[i%3]), kind, engine, base, fails, uint64(i))
	}
	return spaces
}

func newSpace(name, kind, engine string, base, fails float64, seed uint64) *space {
	s := &space{NamespaceState: admin.NamespaceState{Name: name, Type: kind, Codec: "json"},
		base: base, fails: fails, dice: rand.New(rand.NewPCG(seed, 7))}
	s.phase, s.warm = s.dice.Float64()*6, 0.8+0.18*s.dice.Float64()
	if engine != "" {
		s.Loader = &admin.LoaderHealth{Engine: engine, Status: "ok"}
	}
	if kind != "join" {
		if err := json.Unmarshal(unused(), &s.Figures); err != nil {
			panic(err)
		}
	}
	return s
}

// unused are the figures of a real cache that nobody has read: each word with a 0, but for
// its subscription.
var unused = sync.OnceValue(func() []byte {
	log, ctx := slog.New(slog.DiscardHandler), context.Background()
	redis := embedded.New()
	defer redis.Close()
	client := l1.Open(l1.Options{Addresses: []string{"embedded"}, Dial: redis.Dial, Logger: log})
	defer client.Close()
	feed := channel.Open(client, channel.Options{Logger: log})
	defer feed.Close()
	node, times := entry.NewNodeID(), &figures.Recorder{}
	c, err := cache.New(ctx, cache.Options{Name: "n", L1: client.Namespace("n", node), Feed: feed, Node: node, Logger: log, Observer: times})
	if err != nil {
		panic(err)
	}
	text, err := json.Marshal(figures.Of(c.Stats()).Plus(times.Figures()))
	if err := errors.Join(err, c.Close(ctx)); err != nil {
		panic(err)
	}
	return text
})

// pass lets a time go by that ends at now.
func (s *space) pass(now, took time.Duration) {
	if s.Type == "join" {
		return
	}
	if s.steady != nil {
		s.steady(s.Figures, uint64(took.Seconds()))
		return
	}
	t := now.Seconds()
	reads := s.some(s.base * (1 + 0.25*math.Sin(t/140+s.phase) + 0.08*math.Sin(t/23+2*s.phase)) * took.Seconds())
	warm := s.warm * (1 - math.Exp(-(now-s.reset).Seconds()/25)) // copies come back as they are read
	l2, f := uint64(float64(reads)*warm), s.Figures
	rest := reads - min(l2, reads)
	loads := uint64(0)
	if s.Loader != nil {
		loads = s.some(float64(rest) * 0.22)
	}
	failed := s.some(float64(loads) * s.fails)
	failed = min(failed, loads)
	f.Reads["l2"]["value"] += l2
	f.Reads["l1"]["value"] += rest - min(rest, loads)
	f.Reads["loader"]["value"] += loads - failed
	f.Reads["stale"]["value"] += s.some(float64(loads) * 0.05)
	f.Reads["none"]["error"] += failed
	f.Times.Reads["l1"] = timed(f.Times.Reads["l1"], rest-min(rest, loads), time.Duration(420+rest%90)*time.Microsecond)
	s.load(loads, failed)
	s.write(took)
	f.L2.Entries = int(min(10000, s.base*9) * (0.3 + 0.7*warm))
	f.L2.Bytes = int64(f.L2.Entries) * int64(300+len(s.Name)*90)
	f.RateLimited += s.some(s.limited * took.Seconds())
}

func (s *space) load(loads, failed uint64) {
	f := s.Figures
	f.Times.Loads = timed(f.Times.Loads, loads, time.Duration(4+len(s.Name)+int(loads%3))*time.Millisecond)
	f.Times.LeaseWaits = timed(f.Times.LeaseWaits, loads/10, 7*time.Millisecond)
	absent := (loads - failed) / 20
	f.Loads.Outcomes["value"] += loads - failed - absent
	f.Loads.Outcomes["absent"] += absent
	f.Loads.Outcomes["error"] += failed
	f.Loads.InFlight = int(min(8, loads/20))
	f.Waiters = int(loads / 12)
	f.Leases["granted"] += loads
	f.Leases["released"] += failed
	f.Fills["stored"] += loads - failed - min(loads-failed, loads/50)
	f.Fills["refused"] += loads / 50
	f.Refreshes["loaded"] += loads / 9
}

func (s *space) write(took time.Duration) {
	writes := s.some(s.base * 0.01 * took.Seconds())
	f := s.Figures
	f.Writes["invalidate"]["applied"] += writes
	f.Invalidations.Sent += writes
	f.Invalidations.Received += s.some(float64(writes) * 2.6)
	f.L2.Evictions += s.some(s.base * 0.004 * took.Seconds())
}

// timed adds n things that took as long.
func timed(h figures.Histogram, n uint64, each time.Duration) figures.Histogram {
	h.Count += n
	h.Nanoseconds += n * uint64(each)
	return h
}

// some is a whole number near n, on average n.
func (s *space) some(n float64) uint64 {
	return uint64(max(0, n*(0.94+0.12*s.dice.Float64())+s.dice.Float64()))
}
