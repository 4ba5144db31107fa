package l1

import (
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/tests/support/redistest"
)

// A change prepares the key "k" through w.a, and returns a call that changes it through n.
type change func(w *world, n *Namespace) func() error

var changes = map[string]change{
	"invalidate": func(w *world, n *Namespace) func() error {
		w.newer("k", at(5, "v"), false, 0)
		return func() error { return n.Invalidate(ctx, []string{"k"}, Remains{TombstoneTTL: day})[0] }
	},
	"invalidate-copies": func(w *world, n *Namespace) func() error {
		w.newer("k", at(5, "v"), false, 0)
		return func() error { return n.InvalidateCopies(ctx, []string{"k"}, day)[0] }
	},
	"drop-if-newer": func(w *world, n *Namespace) func() error {
		w.drop("k", 5, false, 0)
		return func() error { _, _, err := n.DropIfNewer(ctx, "k", 6, Remains{TombstoneTTL: day}); return err }
	},
	"conditional delete": func(w *world, n *Namespace) func() error {
		w.seal("k", "v")
		w.do("PERSIST", prefix+"k")
		return func() error { _, err := n.DeleteIfMatch(ctx, "k", Match{Exists: true}, entry.Token{1}); return err }
	},
	"outdated fill": func(w *world, n *Namespace) func() error {
		w.drop("k", 5, false, 0)
		token := w.lease(w.a, "k")
		return func() error { _, err := n.Fill(ctx, "k", token, at(4, "v")); return err }
	},
	"fill over a floor": func(w *world, n *Namespace) func() error {
		w.drop("k", 5, false, 0)
		token := w.lease(w.a, "k")
		return func() error { _, err := n.Fill(ctx, "k", token, at(6, "v")); return err }
	},
	"new expiry": func(w *world, n *Namespace) func() error {
		w.put("k", value("v"))
		swap := Swap{Expected: RevisionOf(new(w.entry("k"))), TTL: policy.Forever}
		return func() error { _, _, err := n.Swap(ctx, "k", swap, false); return err }
	},
	"discard": func(w *world, n *Namespace) func() error {
		w.newer("k", at(5, "v"), false, 0)
		outlines, err := w.a.Outlines(ctx, []string{"k"})
		mustSucceed(w.T, err)
		remainder := entry.Entry{State: entry.Tombstone, Floor: 5, FloorUntil: outlines[0].Now + day.Milliseconds()}
		return func() error { _, err := n.DiscardAll(ctx, []Discard{outlines[0].Discard(remainder)}); return err }
	},
	"set-replace": func(w *world, n *Namespace) func() error {
		w.do("SADD", prefix+"k", "old", "0", "1500")
		members := make([]string, 2500)
		for i := range members {
			members[i] = strconv.Itoa(i)
		}
		return func() error { return Sets{Namespace: n}.Replace(ctx, "k", members, time.Hour) }
	},
	"sweep lease": func(w *world, n *Namespace) func() error {
		w.do("SET", prefix+"k", "holder", "PX", "3600000")
		return func() error {
			_, err := n.client.Eval(ctx, sweepLeaseScript, "n:k", "holder", resting, "3600000")
			return err
		}
	},
	"waiting sweeps": func(w *world, n *Namespace) func() error {
		w.do("SADD", prefix+"k", "name")
		return func() error { _, err := n.client.Eval(ctx, sweepsScript, "n:k", "add", "name"); return err }
	},
}

// limitedClient connects to a server on which each script can add data as often as room says.
func limitedClient(t *testing.T, server *redistest.Server) (n *Namespace, room *atomic.Int32) {
	room = new(atomic.Int32)
	room.Store(1000)
	proxy := server.RewritingProxy(t, func(command []string) []string {
		if command[0] == "EVALSHA" { // another client may have loaded the unlimited script
			return []string{"EVALSHA", strings.Repeat("0", 40), "0"}
		}
		return redistest.WithRoom(command, int(room.Load()))
	})
	_, n = openAt(t, Options{}, proxy)
	return n, room
}

func TestRefusedWriteLeavesTheKeyAsItWas(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	for name, prepare := range changes {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, Options{Addresses: []string{server.Addr}, CommandTimeout: 20 * time.Second})
			w.do("DEL", prefix+"k")
			n, room := limitedClient(t, server)
			state := func() []string {
				members := strings.Fields(server.Do(t, "SMEMBERS", prefix+"k"))
				slices.Sort(members)
				expires := server.Do(t, "PTTL", prefix+"k") != ":-1\r\n"
				return append(members, w.holds(), strconv.FormatBool(expires))
			}
			run := prepare(w, n)
			before := state()
			room.Store(0)
			for err := run(); err != nil; err = run() {
				if after := state(); !Full(err) || !slices.Equal(after, before) {
					t.Fatalf("with room for %d writes: %v; the key is %.200q, want %.200q", room.Load(), err, after, before)
				}
				room.Add(1)
			}
			if room.Load() == 0 {
				t.Error("no write was refused")
			}
		})
	}
}

func TestRefusedPrefixLeavesThoseThatArePending(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	server.Do(t, "SET", "cocache:{}"+sweepLeaseKey, "another instance") // so that no scan ends the first prefix
	n, room := limitedClient(t, server)
	mustSucceed(t, n.InvalidatePrefixes(ctx, []string{"a/"}, 0))
	before, err := n.client.readRecord(ctx, "n")
	mustSucceed(t, err)

	room.Store(0)
	if err := n.InvalidatePrefixes(ctx, []string{"b/"}, 0); !Full(err) {
		t.Errorf("the second prefix: %v, want OOM", err)
	}
	if after, err := n.client.readRecord(ctx, "n"); err != nil || after != before || after == "" {
		t.Errorf("the record is %q, %v; want %q", after, err, before)
	}
}
