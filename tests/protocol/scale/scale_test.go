// Package scale counts what instances and namespaces cost Redis, by running some of them in
// virtual time: messages, commands and connections, from which it can be told what many
// more would cost.
package scale

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/wire"
)

var all = flag.Bool("all", false, "also measure larger fleets")

const heartbeat = 5 * time.Second

// fleet is instances that all have the same namespaces, over one Redis.
type fleet struct {
	instances, namespaces int
	caches                [][]*cache.Cache // of each instance
	commands, deliveries  atomic.Int64
	connections           atomic.Int64
}

// Sent, Answered and Left make a fleet the judge of its wires.
func (f *fleet) Sent(wire.Command) wire.Fate {
	f.commands.Add(1)
	return wire.Fate{}
}

func (f *fleet) Answered(c wire.Command, _ wire.Message) wire.Fate {
	if len(c.Words) == 0 {
		f.deliveries.Add(1)
	}
	return wire.Fate{}
}

func (f *fleet) Left(wire.Part) { f.connections.Add(-1) }

func (f *fleet) start(t *testing.T) {
	ctx, log := t.Context(), slog.New(slog.DiscardHandler)
	server := embedded.New()
	t.Cleanup(server.Close)
	for range f.instances {
		w := wire.New(func(ctx context.Context) (net.Conn, error) {
			f.connections.Add(1)
			return server.Dial(ctx)
		})
		w.Judged(f)
		client := l1.Open(l1.Options{Addresses: []string{"embedded"}, Dial: w.Dial, Logger: log, Heartbeat: heartbeat})
		t.Cleanup(client.Close)
		feed := channel.Open(client, channel.Options{Logger: log, Heartbeat: heartbeat})
		t.Cleanup(feed.Close)
		var caches []*cache.Cache
		for n := range f.namespaces {
			name, node := fmt.Sprint("n", n), entry.NewNodeID()
			c, err := cache.New(ctx, cache.Options{Name: name, Node: node, L1: client.Namespace(name, node), Feed: feed, Logger: log,
				Loader: loader.Func(func(context.Context, loader.Request) (loader.Result, error) {
					return loader.Result{Value: []byte("v")}, nil
				})})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				if err := c.Close(context.Background()); err != nil {
					t.Error(err)
				}
			})
			caches = append(caches, c)
		}
		f.caches = append(f.caches, caches)
	}
}

// cost is what went over the wires in a second.
type cost struct{ commands, deliveries float64 }

func (f *fleet) measure(during time.Duration, do func()) cost {
	synctest.Wait()
	commands, deliveries, began := f.commands.Load(), f.deliveries.Load(), time.Now()
	for time.Since(began) < during {
		do()
	}
	synctest.Wait()
	took := time.Since(began).Seconds()
	return cost{float64(f.commands.Load()-commands) / took, float64(f.deliveries.Load()-deliveries) / took}
}

// Idle, each instance costs a few commands a second, and its pulse is brought to itself; a write
// is brought to all, and the announcements after it.
func TestCost(t *testing.T) {
	sizes := [][2]int{{2, 1}, {10, 5}}
	if *all {
		sizes = [][2]int{{2, 1}, {2, 50}, {10, 1}, {10, 20}, {40, 1}, {40, 5}}
	}
	page := &strings.Builder{}
	page.WriteString(head)
	for _, size := range sizes {
		synctest.Test(t, func(t *testing.T) {
			f := &fleet{instances: size[0], namespaces: size[1]}
			f.start(t)
			f.tell(t, page)
		})
	}
	t.Log("\n" + page.String())
}

const head = `The load that instances put on one Redis, counted in virtual time on the embedded server.
All instances have the same namespaces, and a heartbeat of 5 s. A message is one delivery to one instance. Ten invalidations per
second rotate through the instances and namespaces.

| instances | namespaces | connections each | commands a second each, idle | messages a second, idle | commands per invalidation | messages per invalidation |
|---|---|---|---|---|---|---|
`

// tell measures a fleet while it is idle, and while it invalidates.
func (f *fleet) tell(t *testing.T, page io.Writer) {
	time.Sleep(time.Minute)
	idle := f.measure(2*time.Minute, func() { time.Sleep(time.Second) })
	connections := f.connections.Load()
	const perSecond = 10
	n := 0
	busy := f.measure(time.Minute, func() {
		n++
		if err := f.caches[n%f.instances][n%f.namespaces].Invalidate(t.Context(), "k"); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Second / perSecond)
	})
	instances := float64(f.instances)
	fmt.Fprintf(page, "| %d | %d | %.1f | %.1f | %.1f | %.1f | %.1f |\n", f.instances, f.namespaces, float64(connections)/instances,
		idle.commands/instances, idle.deliveries, (busy.commands-idle.commands)/perSecond, (busy.deliveries-idle.deliveries)/perSecond)
	if want := instances / heartbeat.Seconds(); math.Abs(idle.deliveries-want) > want/10 {
		t.Errorf("%d instances are brought %.1f messages a second while idle, want %.1f", f.instances, idle.deliveries, want)
	}
	if each := (busy.deliveries - idle.deliveries) / perSecond; each < instances || each > 4*instances {
		t.Errorf("an invalidation is brought to %d instances by %.1f messages", f.instances, each)
	}
}
