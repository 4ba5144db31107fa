package regionlog_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/invalidation"
	"github.com/cocache/cocache/runtime/regionlog"
	"github.com/cocache/cocache/tests/support/wire"
)

const (
	oneWay = 75 * time.Millisecond
	// A follower takes this long to apply a key and a tag.
	keyTime = 10 * time.Microsecond
	tagTime = 40 * time.Microsecond
)

// remote follows eu over a slow link, and notes what it would apply. That is far cheaper than applying a flood.
type remote struct {
	w *world

	mu       sync.Mutex
	cursor   string
	arrived  map[string]time.Time // by namespace and key
	swept    map[string]time.Time // the last sweep of each namespace
	complete time.Time            // when a batch last reached the log's end
}

// remote replaces the world's follower. Its pulls start with follow.
func (w *world) remote(o regionlog.Options) *remote {
	w.follower.stop()
	o.Region = "eu"
	o.Tenants = true
	w.eu.log = regionlog.New(w.eu.client, o)
	return &remote{w: w, cursor: w.follower.Status().Cursor,
		arrived: map[string]time.Time{}, swept: map[string]time.Time{}}
}

var largeLog = regionlog.Options{MaxRecords: 1 << 30, MaxBytes: 1 << 30}

func (r *remote) follow() *remote {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			r.pull()
		}
	})
	r.w.Cleanup(func() {
		cancel()
		running.Wait()
	})
	return r
}

func (r *remote) pull() {
	time.Sleep(oneWay)
	b, err := r.w.eu.log.Read(ctx, r.cursor, 500*time.Millisecond)
	text, _ := json.Marshal(b)
	if err != nil || b.Gap || len(text) > regionlog.MaxBatchBytes {
		r.w.Errorf("a pull has %d bytes, gap = %t, error = %v", len(text), b.Gap, err)
	}
	time.Sleep(oneWay)
	var keys, sweeps []string
	var work time.Duration
	for _, record := range b.Records {
		namespace, c, _ := regionlog.Decode(record)
		each := keyTime
		switch c.Kind {
		case invalidation.KindEverything:
			sweeps = append(sweeps, namespace)
		case invalidation.KindTag:
			each = tagTime
		}
		for _, key := range c.Keys {
			keys = append(keys, namespace+" "+key)
			work += each
		}
	}
	time.Sleep(work)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cursor = b.Cursor
	for _, key := range keys {
		r.arrived[key] = time.Now()
	}
	for _, namespace := range sweeps {
		r.swept[namespace] = time.Now()
	}
	if !b.More {
		r.complete = time.Now()
	}
}

// wantQuietKey logs a key of a quiet tenant, and checks that it arrives within 2 s, and the cursor with it.
func (r *remote) wantQuietKey(key string) {
	ctx, receipt := regionlog.WithReceipt(ctx)
	change := regionlog.Change{Kind: invalidation.KindKey, Keys: []string{key}}
	if err := (&regionlog.Sharing{Log: r.w.eu.log, Name: "calm/rows"}).Prepare(change).Send(ctx); err != nil {
		r.w.Error(err)
	}
	position, _ := receipt.Position()
	time.Sleep(2 * time.Second)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.arrived["calm/rows "+key].IsZero() || !regionlog.Reaches(r.cursor, position) {
		r.w.Errorf("key %q at %s has not arrived after 2 s; the cursor is %s", key, position, r.cursor)
	}
}

// wantExact checks that keys have arrived, and that their namespace was never swept.
func (r *remote) wantExact(namespace string, keys ...string) {
	r.w.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	missing := slices.ContainsFunc(keys, func(key string) bool { return r.arrived[namespace+" "+key].IsZero() })
	if swept := !r.swept[namespace].IsZero(); missing || swept {
		r.w.Errorf("%s: keys are missing = %t, swept = %t", namespace, missing, swept)
	}
}

// wantCovered checks that each key has arrived, or that its namespace was swept after it was logged.
func (r *remote) wantCovered(namespace string, logged time.Time, keys []string) {
	r.w.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	missing := slices.ContainsFunc(keys, func(key string) bool { return r.arrived[namespace+" "+key].IsZero() })
	if missing && !r.swept[namespace].After(logged) {
		r.w.Errorf("%s has lost an invalidation", namespace)
	}
}

// logBatch logs one write.
func (w *world) logBatch(namespace string, kind invalidation.Kind, keys []string) {
	w.Helper()
	sharing := regionlog.Sharing{Log: w.eu.log, Name: namespace}
	check(w, sharing.Prepare(regionlog.Change{Kind: kind, Keys: keys}).Send(ctx))
}

func TestFloodDoesNotDelayOtherTenants(t *testing.T) {
	one := func(int) string { return "noisy/rows" }
	// Each flood takes a second, and would take the link at least 5 s. Long keys keep the test fast.
	const batches = 32
	for name, flood := range map[string]struct {
		log           regionlog.Options
		kind          invalidation.Kind
		count, length int
		namespace     func(batch int) string
	}{
		"default log": {regionlog.Options{}, invalidation.KindKey, 4096, 4000, one},
		"large log":   {largeLog, invalidation.KindKey, 4096, 4000, one},
		"small log":   {regionlog.Options{MaxBytes: 4 << 20}, invalidation.KindKey, 4096, 4000, one},
		"short keys":  {regionlog.Options{}, invalidation.KindKey, 400_000, 6, one},
		"tags":        {largeLog, invalidation.KindTag, 160_000, 6, one},
		"prefixes":    {largeLog, invalidation.KindPrefix, 4096, 4000, one},
		"file":        {regionlog.Options{}, invalidation.KindKey, 4096, 4000, func(int) string { return "rows" }},
		"namespaces":  {largeLog, invalidation.KindKey, 4096, 4000, func(i int) string { return fmt.Sprint("noisy/", i/2) }},
		"two tenants": {largeLog, invalidation.KindKey, 4096, 4000, func(i int) string { return fmt.Sprint(i%2, "/rows") }},
	} {
		if testing.Short() && name != "two tenants" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				r := w.remote(flood.log).follow()
				writes := slices.Collect(slices.Chunk(longKeys(flood.count, flood.length), flood.count/batches))
				var logged []time.Time
				var probes sync.WaitGroup
				for i, keys := range writes {
					time.Sleep(time.Second / batches)
					w.logBatch(flood.namespace(i), flood.kind, keys)
					logged = append(logged, time.Now())
					if i == batches/2 {
						probes.Go(func() { r.wantQuietKey("during") })
					}
				}
				r.wantQuietKey("after")
				probes.Wait()
				r.wantExact("calm/rows", "during", "after")
				for i, keys := range writes {
					r.wantCovered(flood.namespace(i), logged[i], keys)
				}
			})
		})
	}
}

func TestOnlyAFloodThatDelaysOthersIsSkipped(t *testing.T) {
	keys := longKeys(2400, 4000)
	t.Run("alone", func(t *testing.T) {
		inWorld(t, func(w *world) {
			r := w.remote(regionlog.Options{}).follow()
			w.logKeys("calm/rows", "before")
			w.logBatch("noisy/first", invalidation.KindKey, keys[:1600])
			w.logBatch("noisy/second", invalidation.KindKey, keys[1600:])
			time.Sleep(10 * time.Second)
			r.wantExact("noisy/first", keys[:1600]...)
			r.wantExact("noisy/second", keys[1600:]...)
		})
	})
	t.Run("moderate burst", func(t *testing.T) {
		inWorld(t, func(w *world) {
			r := w.remote(regionlog.Options{}).follow()
			w.logBatch("noisy/rows", invalidation.KindKey, keys[:950])
			r.wantQuietKey("k")
			r.wantExact("noisy/rows", keys[:950]...)
		})
	})
	t.Run("burst beside a flood", func(t *testing.T) {
		inWorld(t, func(w *world) {
			r := w.remote(regionlog.Options{}).follow()
			w.logBatch("noisy/rows", invalidation.KindKey, keys)
			w.logBatch("busy/rows", invalidation.KindKey, keys[:120])
			r.wantQuietKey("k")
			r.wantExact("busy/rows", keys[:120]...)
		})
	})
	t.Run("partition", func(t *testing.T) {
		inWorld(t, func(w *world) {
			r := w.remote(regionlog.Options{})
			for some := range slices.Chunk(keys, 100) {
				w.logBatch("busy/rows", invalidation.KindKey, some)
				w.logKeys("calm/rows", "k")
				time.Sleep(time.Second)
			}
			r.follow()
			time.Sleep(10 * time.Second)
			r.wantExact("busy/rows", keys...)
		})
	})
}

// floodedLog has a flood, and behind it a key that has waited too long.
func (w *world) floodedLog(o regionlog.Options) *remote {
	r := w.remote(o)
	w.logBatch("noisy/rows", invalidation.KindKey, longKeys(2000, 4000))
	w.logKeys("calm/rows", "k")
	time.Sleep(time.Second)
	return r
}

func TestBatchIsAppliedQuickly(t *testing.T) {
	for _, kind := range []invalidation.Kind{invalidation.KindKey, invalidation.KindTag} {
		t.Run(fmt.Sprint(kind), func(t *testing.T) {
			inWorld(t, func(w *world) {
				r := w.remote(largeLog)
				w.logBatch("noisy/rows", kind, longKeys(80_000, 6))
				began := time.Now()
				r.pull()
				if took := time.Since(began) - 2*oneWay; took > 250*time.Millisecond {
					w.Errorf("a batch of %d invalidations took %v", len(r.arrived), took)
				}
			})
		})
	}
}

func TestSkippingAFloodEndsTheLag(t *testing.T) {
	inWorld(t, func(w *world) {
		r := w.floodedLog(largeLog)
		r.pull()
		if r.complete.IsZero() {
			w.Error("the batch claims that more records follow")
		}
	})
}

// slowReplies is a wire.Judge that delays every answer.
type slowReplies time.Duration

func (slowReplies) Sent(wire.Command) wire.Fate { return wire.Fate{} }
func (d slowReplies) Answered(wire.Command, wire.Message) wire.Fate {
	return wire.Fate{Delay: time.Duration(d)}
}
func (slowReplies) Left(wire.Part) {}

func TestPullsShareTheWorkOfReadingAhead(t *testing.T) {
	inWorld(t, func(w *world) {
		r := w.floodedLog(largeLog)
		w.eu.wire.Judged(slowReplies(100 * time.Millisecond))
		for range 4 {
			began := time.Now()
			r.pull()
			if took := time.Since(began); took > time.Second {
				w.Errorf("a pull took %v", took)
			}
			if r.arrived["calm/rows k"].IsZero() && !r.complete.IsZero() {
				w.Error("a batch claims to reach the log's end")
			}
		}
		r.wantExact("calm/rows", "k")
	})
}

func TestSkippedFloodIsNotTheLogsEnd(t *testing.T) {
	inWorld(t, func(w *world) {
		r := w.floodedLog(largeLog)
		w.logBatch("noisy/rows", invalidation.KindKey, longKeys(2000, 4000))
		w.eu.wire.Judged(slowReplies(25 * time.Millisecond)) // one pull reads just beyond the key
		r.pull()
		r.wantExact("calm/rows", "k")
		if !r.complete.IsZero() {
			w.Error("the batch claims to reach the log's end")
		}
	})
}

// The log loses its end in a failover, after a pull has read that far ahead.
func TestLookaheadDoesNotOutliveItsRecords(t *testing.T) {
	inWorld(t, func(w *world) {
		r := w.remote(largeLog)
		w.logBatch("noisy/rows", invalidation.KindKey, longKeys(1000, 4000))
		time.Sleep(3 * time.Second)
		replica := w.euRedis.Snapshot()
		w.logKeys("calm/rows", "lost")
		r.pull()
		w.euRedis.Promote(replica)
		w.eu.wire.Cut(wire.All)
		time.Sleep(5 * time.Second)
		w.logKeys("calm/rows", "k")
		r.follow() // a gap fails the test
		time.Sleep(2 * time.Second)
		r.wantExact("calm/rows", "k")
	})
}

func TestLookaheadsAreLimited(t *testing.T) {
	inWorld(t, func(w *world) {
		r := w.remote(largeLog)
		w.logBatch("noisy/rows", invalidation.KindKey, longKeys(1500, 4000))
		var cursors []string
		for range 10 {
			cursors = append(cursors, r.cursor)
			r.pull()
		}
		for _, cursor := range slices.Backward(cursors) { // each precedes all lookaheads
			r.cursor = cursor
			r.pull()
		}
		if n := w.eu.log.Lookaheads(); n != 8 {
			w.Errorf("%d lookaheads, want 8", n)
		}
		time.Sleep(31 * time.Second)
		if n := w.eu.log.Lookaheads(); n != 0 {
			w.Errorf("%d lookaheads remain without a pull", n)
		}
	})
}

func TestFollowerSkipsAFloodAcrossTheSummary(t *testing.T) {
	inWorld(t, func(w *world) {
		w.remote(regionlog.Options{MaxBytes: 4 << 20})
		calm, first := w.us.filled("calm/rows", "early", "late", "kept"), w.us.filled("noisy/first", "k")
		second := w.us.filled("noisy/second", "k")
		w.logKeys("calm/rows", "early")
		w.logKeys("noisy/first", "k")
		w.logBatch("noisy/first", invalidation.KindKey, longKeys(500, 4000))
		w.logKeys("noisy/second", "k")
		w.logBatch("noisy/second", invalidation.KindKey, longKeys(1000, 4000))
		w.logKeys("calm/rows", "late")
		time.Sleep(time.Second)
		f := w.us.follow(w.eu.log)
		settle()
		wantCached(w, calm, false, "early", "late")
		wantCached(w, calm, true, "kept")
		wantCached(w, first, false, "k")
		wantCached(w, second, false, "k")
		if status := f.Status(); status.Applied > 10 || status.Sweeps > 0 {
			w.Errorf("status = %+v", status)
		}
	})
}
