package cache_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/explain"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// situation is a state of the key "k", and what a read then does.
type situation struct {
	name   string
	change func(*cache.Options)
	make   func(w *world, a, b *instance)
	state  explain.State
	next   string
	why    string // a part of it
}

func plain(*cache.Options) {}

func noLoader(o *cache.Options) { o.Loader = nil }

var situations = []situation{
	{"nothing", plain, func(*world, *instance, *instance) {}, explain.Nothing, "loader", "takes the lease"},
	{"nothing, and no loader", noLoader, func(*world, *instance, *instance) {}, explain.Nothing, "none", "no loader"},
	{"a copy of our own", plain, func(w *world, a, b *instance) { a.get(w.t, "k") }, explain.Value, "l2", "local cache"},
	{"Redis has the entry", plain, func(w *world, a, b *instance) { b.get(w.t, "k") }, explain.Value, "l1", "is in Redis"},
	{"known to be absent", plain, func(w *world, a, b *instance) {
		delete(w.source.rows, "k")
		b.get(w.t, "k")
	}, explain.Absent, "l1", "is in Redis"},
	{"invalidated", plain, func(w *world, a, b *instance) { b.get(w.t, "k"); b.Invalidate(ctx, "k") }, explain.Nothing, "loader", "takes the lease"},
	{"invalidated, shown on", func(o *cache.Options) { o.Policy.StaleTTL = time.Minute }, func(w *world, a, b *instance) {
		b.get(w.t, "k")
		b.Invalidate(ctx, "k")
	}, explain.Stale, "loader", "takes the lease"},
	{"text of others", plain, func(w *world, a, b *instance) { w.command("SET", "cocache:{}n:k", "text") }, explain.Unreadable, "loader", "replaces"},
	{"text of others, and no loader", noLoader, func(w *world, a, b *instance) { w.command("SET", "cocache:{}n:k", "text") }, explain.Unreadable, "none", "no loader"},
	{"a list of others", plain, func(w *world, a, b *instance) { w.command("RPUSH", "cocache:{}n:k", "item") }, explain.Foreign, "loader", "unexpected data type"},
	{"an invalidation that failed", plain, func(w *world, a, b *instance) {
		b.get(w.t, "k")
		a.stage.breakOff("invalidate", l1.ErrAway)
		a.Invalidate(ctx, "k")
	}, explain.Value, "loader", "an invalidation"},
	{"an invalidation that failed, and no loader", noLoader, func(w *world, a, b *instance) {
		a.Put(ctx, "k", []byte("v"), cache.PutOptions{})
		a.stage.breakOff("invalidate", l1.ErrAway)
		a.Invalidate(ctx, "k")
	}, explain.Value, "error", "invalidation is pending"},
	{"Redis away", plain, func(w *world, a, b *instance) { w.redis.Close() }, "", "loader", "Redis cannot be read"},
	{"Redis away, and nothing else may answer", func(o *cache.Options) { o.Policy.ReadFailure = policy.Error },
		func(w *world, a, b *instance) { w.redis.Close() }, "", "error", "no fallback"},
	{"Redis away, which is absence", func(o *cache.Options) { o.Loader, o.Policy.UnknownRead = nil, policy.AbsentUnknown },
		func(w *world, a, b *instance) { w.redis.Close() }, "", "none", "reports that as not found"},
}

// What is explained is what a read then does; and the explanation itself does nothing.
func TestExplain(t *testing.T) {
	for _, s := range situations {
		t.Run(s.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.source.set("k", "secret value")
				a, b := w.instance(s.change), w.instance(s.change)
				s.make(w, a, b)
				loads := w.source.count("k")
				e, err := a.Explain(ctx, "k")
				if err != nil || e.L1.State != s.state || e.Where != s.next || !strings.Contains(e.Why, s.why) {
					t.Errorf("%+v, %v; want state %q, next %s, why %q", e, err, s.state, s.next, s.why)
				}
				if again, _ := a.Explain(ctx, "k"); again.L1.State != e.L1.State || again.Next != e.Next || w.source.count("k") != loads {
					t.Errorf("to explain changed something: %+v, %d loads", again, w.source.count("k")-loads)
				}
				found, err := a.Get(ctx, "k")
				if went := found.Source.String(); err == nil && went != s.next || (err != nil) != (s.next == "error") {
					t.Errorf("the read went to %s, %v; foretold was %s", went, err, s.next)
				}
			})
		})
	}
}

func TestExplainLease(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*cache.Options)
		next   string
		source cache.Source
	}{
		"waited for":     {plain, "wait", cache.FromL1},
		"not waited for": {func(o *cache.Options) { o.Policy.LeaseWait = policy.Off }, "loader", cache.FromLoader},
		"bridged":        {func(o *cache.Options) { o.Policy.StaleTTL = time.Minute }, "stale", cache.FromStale},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.source.set("k", "v")
				a, b := w.instance(c.change), w.instance(c.change)
				b.get(t, "k")
				b.Invalidate(ctx, "k")
				release := w.source.hold("k")
				answered := make(chan struct{})
				go func() { defer close(answered); b.Get(ctx, "k") }()
				time.Sleep(time.Second)
				mine, _ := b.Explain(ctx, "k")
				if mine.Where != "flight" || mine.Flight == nil || !mine.Flight.Loads || mine.Flight.Callers != 1 || mine.L1.Lease == nil || !mine.L1.Lease.Own {
					t.Errorf("the holder: %+v", mine)
				}
				e, err := a.Explain(ctx, "k")
				if err != nil || e.L1.State != explain.Lease || e.L1.Lease == nil || e.L1.Lease.Own || e.L1.Lease.Left != 9*time.Second || e.Where != c.next {
					t.Errorf("%+v, lease %+v, %v; want %s", e, e.L1.Lease, err, c.next)
				}
				if e.L1.Lease.Node != mine.L1.Lease.Node {
					t.Error("two tell two holders")
				}
				if c.next == "wait" {
					time.AfterFunc(time.Second, release)
				}
				if found := a.get(t, "k"); found.Source != c.source {
					t.Errorf("the read went to %s", found.Source)
				}
				release()
				<-answered
			})
		})
	}
}

// A refresh that failed is not tried again by anybody for a while: that is what an
// operator asks about who sees an old value.
func TestExplainRefresh(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "v")
		change := func(o *cache.Options) { o.Policy.TTL, o.Policy.RefreshWindow = 2*time.Minute, time.Minute }
		a, b := w.instance(change), w.instance(change)
		w.trust()
		a.get(t, "k")
		e, _ := a.Explain(ctx, "k")
		if l := e.L2; l == nil || !l.Refreshes || l.Refresh != time.Minute || l.Left != 2*time.Minute || l.Size != 1 || e.L1.Refresh != nil {
			t.Errorf("fresh: %+v, %+v", l, e.L1)
		}
		time.Sleep(61 * time.Second)
		if e, _ = a.Explain(ctx, "k"); e.L2.Refresh != 0 || !e.L2.Refreshes {
			t.Errorf("due: %+v", e.L2)
		}
		w.source.fail("k", errors.New("no luck"))
		a.get(t, "k")
		time.Sleep(10 * time.Millisecond)
		e, _ = b.Explain(ctx, "k")
		if r := e.L1.Refresh; r == nil || r.Own || r.Left < 2*time.Second || r.Left > 3*time.Second {
			t.Errorf("after a refresh that failed: %+v", r)
		}
	})
}

func TestExplainVersions(t *testing.T) {
	bubble(t, func(w *world) {
		o, st := w.options(noLoader)
		v, err := cache.NewVersioned(ctx, st, o)
		w.closing(v, err)
		v.PutIfNewer(ctx, "k", []byte("v"), 7, cache.PutOptions{TTL: cache.Forever})
		if e, err := v.Explain(ctx, "k"); err != nil || e.L1.Version != 7 || e.L1.Left != cache.Forever || e.L1.Codec != policy.String || e.L1.Size != 175 {
			t.Errorf("%+v, %v", e, err)
		}
		v.Invalidate(ctx, "k")
		if e, err := v.Explain(ctx, "k"); err != nil || e.L1.State != explain.Tombstone || e.L1.Floor != 7 || e.Where != "none" {
			t.Errorf("%+v, %v", e, err)
		}
		if _, err := v.Explain(ctx, strings.Repeat("k", 5000)); !errors.As(err, new(*cache.InvalidError)) {
			t.Errorf("a key too long: %v", err)
		}
	})
}
