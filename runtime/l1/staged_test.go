package l1

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/wire"
)

// largePayload is long enough to be staged, and no part of it equals another.
var largePayload = func() string {
	var text strings.Builder
	for i := 0; text.Len() < 20<<10; i++ {
		text.WriteString(strconv.Itoa(i))
	}
	return text.String()
}()

// storingWrites has every write that stores an entry. Each expects a key without a value.
var storingWrites = map[string]func(w *world, n *Namespace, key string, f Fill) error{
	"fill": func(w *world, n *Namespace, key string, f Fill) error {
		_, err := n.Fill(ctx, key, w.lease(w.a, key), f)
		return err
	},
	"put": func(_ *world, n *Namespace, key string, f Fill) error { return n.Put(ctx, key, f) },
	"put-if-match": func(_ *world, n *Namespace, key string, f Fill) error {
		_, err := n.PutIfMatch(ctx, key, f, Match{Absent: true}, entry.Token{})
		return err
	},
	"put-if-newer": func(_ *world, n *Namespace, key string, f Fill) error {
		f.Version = 5
		_, err := n.PutIfNewer(ctx, key, f, false, true)
		return err
	},
	"swap": func(_ *world, n *Namespace, key string, f Fill) error {
		_, _, err := n.Swap(ctx, key, Swap{Value: &f, TTL: f.TTL}, true)
		return err
	},
}

func (w *world) holdsLarge(key string) {
	w.Helper()
	if r := w.read(w.a, key, Ask{}); r.Kind != Hit || w.entry(key).Payload != largePayload {
		w.Errorf("%s: read %v, and the key has %d bytes; want the whole value", key, r.Kind, len(w.bytes(key)))
	}
}

func (w *world) noTemporaryKeys() {
	w.Helper()
	for _, server := range w.raw.Nodes() {
		keys, err := server.Do(ctx, server.B().Keys().Pattern("*!staged*").Build()).AsStrSlice()
		if err != nil || len(keys) > 0 {
			w.Errorf("temporary keys: %q, %v", keys, err)
		}
	}
}

// storeEach stores the large value with each write, under the name of that write and a suffix.
func (w *world) storeEach(n *Namespace, suffix string) {
	w.Helper()
	for name, write := range storingWrites {
		mustSucceed(w.T, write(w, n, name+suffix, value(largePayload)))
		w.holdsLarge(name + suffix)
	}
	w.noTemporaryKeys()
}

func worldAt(t *testing.T, address string) *world {
	return newWorld(t, Options{Addresses: []string{address}, CommandTimeout: 20 * time.Second})
}

func isStagedScript(command []string) bool {
	return strings.HasPrefix(command[0], "EVAL") && len(command) > 4 && strings.Contains(command[4], "!staged:")
}

func TestLargeEntriesOnEveryServer(t *testing.T) {
	t.Parallel()
	everywhere(t, []behaviour{
		{"each write stores the entry with its own expiry", func(w *world) {
			for name, write := range storingWrites {
				for _, life := range []time.Duration{time.Hour, policy.Forever} {
					key, f := name+"{"+life.String(), value(largePayload)
					f.TTL = life
					mustSucceed(w.T, write(w, w.a, key, f))
					w.holdsLarge(key)
					w.life(key, life)
				}
			}
			w.noTemporaryKeys()
		}},
		{"a refused write leaves nothing", func(w *world) {
			large := value(largePayload)
			large.Version = 4
			old := value("old")
			old.Version = 5
			_, err := w.a.PutIfNewer(ctx, "k", old, false, true)
			mustSucceed(w.T, err)
			before := w.bytes("k")

			filled := w.fill(w.a, "k", w.a.tokens.Next(), large)
			matched := w.swapped(w.a.PutIfMatch(ctx, "k", large, Match{Absent: true}, entry.Token{}))
			current, err1 := w.a.PutIfNewer(ctx, "k", large, false, true)
			swapped, _, err2 := w.a.Swap(ctx, "k", Swap{Value: &large, TTL: time.Hour}, true)
			mustSucceed(w.T, err1, err2)
			if err := w.a.Put(ctx, "k", large); !classify(err).StoreValue {
				w.Errorf("a cache's put over a store's value: %v", err)
			}
			if filled || matched.Done || current != 5 || swapped || w.bytes("k") != before {
				w.Errorf("filled %t, matched %t, version %d, swapped %t; the key has %.200q", filled, matched.Done, current, swapped, w.bytes("k"))
			}
			w.noTemporaryKeys()
		}},
		{"a repeated version is compared to its last byte", func(w *world) {
			for i, c := range []struct {
				payload string
				current uint64
			}{{largePayload, 0}, {largePayload, 0}, {largePayload[:len(largePayload)-1] + "x", 5}} {
				f := value(c.payload)
				f.Version = 5
				if current, err := w.a.PutIfNewer(ctx, "k", f, false, true); err != nil || current != c.current {
					w.Errorf("put %d: version %d, %v; want %d", i, current, err, c.current)
				}
			}
			w.holdsLarge("k")
		}},
		{"a batch has large and small entries", func(w *world) {
			payloads := []string{"1", largePayload, "2", "3", largePayload}
			puts := make([]KeyFill, len(payloads))
			for i, payload := range payloads {
				puts[i] = KeyFill{Key: strconv.Itoa(i), Fill: value(payload)}
			}
			mustSucceed(w.T, w.a.PutAll(ctx, puts)...)
			for i, payload := range payloads {
				if got := w.entry(strconv.Itoa(i)).Payload; got != payload {
					w.Errorf("key %d has %.20q, want %.20q", i, got, payload)
				}
			}
		}},
	})
}

// The test's user has the ACL of the manual, with or without RENAME.
func TestLargeEntriesBypassLuaIfTheACLAllowsIt(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	w := worldAt(t, server.Addr)
	for rule, want := range map[string]struct{ staged, throughLua bool }{"+ping": {true, false}, "-rename": {false, true}} {
		server.Do(t, slices.Concat([]string{"ACL", "SETUSER", "cocache", "reset", "on", ">secret"}, redistest.Rights(t, "../../docs/reference/redis.md"), []string{rule})...)
		var staged, throughLua atomic.Int32
		proxy := server.RewritingProxy(t, func(command []string) []string {
			if command[0] == "EVALSHA" && isStagedScript(command) {
				staged.Add(1)
			}
			if command[0] == "EVALSHA" && strings.Contains(strings.Join(command, ""), largePayload) {
				throughLua.Add(1)
			}
			return nil
		})
		_, n := openAt(t, Options{Username: "cocache", Password: "secret"}, proxy)
		w.storeEach(n, rule)
		all := int32(len(storingWrites))
		if want.staged && (staged.Load() != all || throughLua.Load() != 0) || want.throughLua && (staged.Load() != 1 || throughLua.Load() != all) {
			t.Errorf("%s: of %d writes, %d were staged, and %d passed through Lua", rule, all, staged.Load(), throughLua.Load())
		}
	}
}

// beforeStagedScripts returns a namespace whose staged scripts reach Redis only after their SET has run,
// and then the given function.
func beforeStagedScripts(t *testing.T, server *redistest.Server, do func(script []string)) *Namespace {
	proxy := server.RewritingProxy(t, func(command []string) []string {
		if isStagedScript(command) {
			server.Await(t, ":1", "EXISTS", command[4])
			do(command)
		}
		return nil
	})
	_, n := openAt(t, Options{}, proxy)
	return n
}

func TestInvalidationBetweenStagingAndFill(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	w := worldAt(t, server.Addr)
	n := beforeStagedScripts(t, server, func([]string) { server.Do(t, "DEL", prefix+"k") })
	if w.fill(n, "k", w.lease(w.a, "k"), value(largePayload)) || w.bytes("k") != "" {
		t.Error("the value was stored after its invalidation")
	}
	w.noTemporaryKeys()
}

func TestEvictedTemporaryKeyStoresNoPartOfAValue(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	w := worldAt(t, server.Addr)
	next := w.hear()
	for name, write := range storingWrites {
		n := beforeStagedScripts(t, server, func(script []string) { server.Do(t, "DEL", script[4]) })
		mustSucceed(t, write(w, n, name, value(largePayload)), n.Tell(ctx, "end"))
		w.holdsLarge(name)
		if name != "fill" {
			next()
		}
		if keys := next().Keys; !slices.Equal(keys, []string{"end"}) {
			t.Errorf("%s was published twice: %q", name, keys)
		}
	}
	w.noTemporaryKeys()
}

func TestRepeatedStagedScriptChangesNothing(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	w := worldAt(t, server.Addr)
	var last atomic.Pointer[[]string]
	n := beforeStagedScripts(t, server, func(script []string) { last.Store(&script) })
	mustSucceed(t, n.Put(ctx, "k", value(largePayload)))
	if reply := server.Do(t, *last.Load()...); !strings.Contains(reply, "UNSTAGED") {
		t.Errorf("the repeated script answers %q", reply)
	}
	w.holdsLarge("k")
}

func TestLargeEntryOnAFullServer(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	w := worldAt(t, server.Addr)
	token := w.lease(w.a, "leased")
	server.Do(t, "CONFIG", "SET", "maxmemory", "1")
	_, n := openAt(t, Options{}, server.Addr)
	_, fillErr := w.a.Fill(ctx, "leased", token, value(largePayload))
	if putErr := n.Put(ctx, "k", value(largePayload)); !Full(fillErr) || !Full(putErr) {
		t.Errorf("fill: %v; put: %v; want OOM", fillErr, putErr)
	}
	w.noTemporaryKeys()
}

func TestStagedFillWakesWaiters(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	w := worldAt(t, server.Addr)
	token := w.lease(w.a, "k")
	changed, stop := w.b.Watch("k")
	defer stop()
	server.Await(t, "tracking_total_keys:1", "INFO", "stats")
	w.fill(w.a, "k", token, value(largePayload))
	woken(t, changed)
}

func TestLargeEntriesWhileTheirSlotMigrates(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartMasters(t, 2, 0)
	w := worldAt(t, cluster.Servers[0].Addr)
	slot := cluster.Slot(t, prefix+"k")
	target := cluster.Servers[1-slices.Index(cluster.Servers, cluster.Owner(t, slot))]
	large := value(largePayload)
	put := func() {
		t.Helper()
		w.put("k", value("old"))
		w.put("k", large)
		w.holdsLarge("k")
		w.life("k", time.Hour)
		w.noTemporaryKeys()
	}
	token := w.lease(w.a, "k")
	migration := cluster.OpenMigration(t, slot, target)
	w.fill(w.a, "k", token, large) // the entry is on the source, and the temporary key on the target
	w.holdsLarge("k")
	put()
	migration.MoveKeys(t) // both are on the target
	put()
	w.invalidate("k") // only the temporary key exists
	w.put("k", large)
	w.holdsLarge("k")
	migration.Finish(t) // the client's slot map is out of date
	put()
	if !w.client.redis.Conn().MayStage() {
		t.Error("the migration of one slot has paused the staging in all")
	}
}

func TestLargeEntriesThroughSentinel(t *testing.T) {
	t.Parallel()
	primary := redistest.Start(t)
	replica := redistest.StartReplica(t, primary)
	sentinel := redistest.StartSentinel(t, primary)
	w := worldAt(t, primary.Addr)
	_, n := openAt(t, watched(), sentinel.Addr)
	w.storeEach(n, "")
	bulk := value(strings.Repeat(largePayload, 1+bulkFrom/len(largePayload))) // for the other connections
	bulk.TTL = policy.Forever
	mustSucceed(t, n.Put(ctx, "bulk", bulk))
	if w.entry("bulk").Payload != bulk.Body.Payload {
		t.Error("the bulk transfer has stored another value")
	}
	renames := "cmdstat_rename:calls=" + strconv.Itoa(2*(len(storingWrites)+1)) + ","
	if stats := primary.Do(t, "INFO", "commandstats"); !strings.Contains(stats, renames) {
		t.Errorf("want every write to be staged:\n%s", stats)
	}
	replica.Await(t, ":-1", "PTTL", prefix+"bulk")
	for _, key := range append(slices.Collect(maps.Keys(storingWrites)), "bulk") {
		if replica.Do(t, "GET", prefix+key) != primary.Do(t, "GET", prefix+key) {
			t.Errorf("%s differs on the replica", key)
		}
	}
}

func TestPutThatFailsInABatchRunsOnce(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	w := worldAt(t, server.Addr)
	w.swapped(w.a.PutSealed(ctx, "sealed", value("v")))
	n, room := limitedClient(t, server)
	room.Store(2)
	var puts []KeyFill
	for _, key := range []string{"first", "sealed", "second", "no room"} {
		puts = append(puts, KeyFill{Key: key, Fill: value(key)})
	}
	server.Do(t, "CONFIG", "RESETSTAT")
	errs := n.PutAll(ctx, puts)
	if errs[0] != nil || !classify(errs[1]).StoreValue || errs[2] != nil || !Full(errs[3]) {
		t.Errorf("errors: %v", errs)
	}
	if w.entry("second").Payload != "second" || w.entry("sealed").Payload != "v" || w.bytes("no room") != "" {
		t.Error("a key does not match the result of its put")
	}
	if stats := server.Do(t, "INFO", "commandstats"); !strings.Contains(stats, "cmdstat_eval:calls=1,") {
		t.Errorf("want one script:\n%s", stats)
	}

	server.Do(t, "CONFIG", "SET", "maxmemory", "1")
	for i, err := range w.a.PutAll(ctx, puts[2:]) {
		if !Full(err) {
			t.Errorf("put %d on a full server: %v", i, err)
		}
	}
}

func TestConcurrentPutsShareFrames(t *testing.T) {
	bubble(t, Options{}, func(w *world, tap *wire.Wire) {
		const puts = 200
		next := w.hear()
		tap.Slow(wire.All, 2*time.Millisecond)
		var callers sync.WaitGroup
		start := make(chan struct{})
		for i := range puts {
			callers.Go(func() {
				key := strconv.Itoa(i)
				<-start
				if err := w.a.Put(ctx, key, value(key)); err != nil || w.entry(key).Payload != key {
					t.Errorf("put %s: %v", key, err)
				}
			})
		}
		synctest.Wait()
		close(start)
		callers.Wait()
		frames, told := 0, map[string]bool{}
		for ; len(told) < puts; frames++ {
			for _, key := range next().Keys {
				told[key] = true
			}
		}
		if frames >= puts {
			t.Errorf("%d puts have published %d frames", puts, frames)
		}
	})
}

func TestWriteDoesNotWaitForAnother(t *testing.T) {
	bubble(t, Options{}, func(w *world, tap *wire.Wire) {
		tap.Slow(wire.All, time.Millisecond)
		put := func(key string) time.Duration {
			began := time.Now()
			if err := w.a.Put(ctx, key, value(key)); err != nil {
				t.Error(err)
			}
			return time.Since(began)
		}
		var callers sync.WaitGroup
		for range 128 { // the library pipelines on a connection only after two commands have met there
			callers.Go(func() { w.a.PutAll(ctx, []KeyFill{{Key: "x", Fill: value("v")}, {Key: "y", Fill: value("v")}}) })
		}
		callers.Wait()
		alone := put("first")
		for _, key := range []string{"a", "b", "c"} {
			callers.Go(func() {
				if took := put(key); took > alone {
					t.Errorf("put %s took %v, but %v without other puts", key, took, alone)
				}
			})
			time.Sleep(alone / 10)
		}
		callers.Wait()
	})
}

// A subscriber can detect the loss of a frame only if no earlier one had its number.
func TestRejectedBatchEndsWithANewFrame(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	w := worldAt(t, server.Addr)
	next := w.hear()
	_, n := openAt(t, Options{}, server.Proxy(t, func(command []string) string {
		if strings.HasPrefix(command[0], "EVAL") && command[2] == "2" {
			return "CROSSSLOT Keys in request don't hash to the same slot"
		}
		return ""
	}))
	mustSucceed(t, n.PutAll(ctx, []KeyFill{{Key: "a", Fill: value("1")}, {Key: "b", Fill: value("2")}})...)
	mustSucceed(t, n.Tell(ctx, "end"))
	first := next()
	next()
	if last := next(); last.Number <= first.Number || !slices.Equal(last.Keys, []string{"a", "b"}) {
		t.Errorf("frame %+v follows %+v", last, first)
	}
	w.storeEach(n, "") // such a server rejects a temporary key too
}
