package cache_test

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

var (
	refusedByRedis = &l1.Error{Op: "invalidate", Err: errors.New("refused")}
	nobodyKnows    = &l1.Error{Op: "invalidate", OutcomeUnknown: true, Err: errors.New("no answer")}
)

// A failed invalidation is tried again in the background. Until it succeeds
// this instance reads the key past L1, single, batch and refresh alike; then it
// drops what it read so (I13).
func TestInvalidationRetried(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "v1")
		a, b := w.instance(bulk), w.instance()
		a.get(t, "k")
		a.stage.breakOff("invalidate", refusedByRedis)
		w.source.set("k", "v2")
		if gone := a.InvalidateAll(ctx, []string{"k"})[0]; !gone.Queued || gone.Err != nil {
			t.Errorf("got %+v", gone)
		}
		if found := a.get(t, "k"); found.Value != "v2" || found.Degraded != cache.PendingInvalidation {
			t.Errorf("a: %+v", found)
		}
		a.ClearLocal()
		if item := a.GetAll(ctx, []string{"k"})[0]; item.Lookup.Value != "v2" || item.Lookup.TTL != 0 {
			t.Errorf("a's batch: %+v", item)
		}
		if found := b.get(t, "k"); found.Value != "v1" {
			t.Errorf("b: %+v", found)
		}
		a.stage.commands()
		time.Sleep(650 * time.Millisecond) // 100 and 200 ms later; the next after 400
		if sent := a.stage.commands(); sent != "invalidate 2" {
			t.Errorf("a sent %q", sent)
		}
		if s := a.Stats(); s.Pending != 1 || s.Dropped != 0 {
			t.Errorf("%d pending, %d dropped", s.Pending, s.Dropped)
		}
		a.stage.breakOff("invalidate", nil)
		time.Sleep(time.Second)
		if raw := w.raw("k"); raw != "" {
			t.Errorf("L1 holds %q", raw)
		}
		for name, i := range map[string]*instance{"a": a, "b": b} {
			if found := i.get(t, "k"); found.Value != "v2" || found.Degraded != cache.NotDegraded {
				t.Errorf("%s after the retry: %+v", name, found)
			}
		}
	})
}

// While Redis is known to be away nothing is sent, and the backoff does not grow; when
// it is back the invalidation goes out at once, however long it was gone.
func TestPendingOutlastsOutage(t *testing.T) {
	for name, away := range map[string]error{"never there": l1.ErrAway, "silent": l1.ErrDown} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.source.set("k", "v1")
				a, b := w.instance(), w.instance()
				a.get(t, "k")
				a.stage.breakOff("invalidate", &l1.Error{Op: "invalidate", Err: away})
				w.source.set("k", "v2")
				a.Invalidate(ctx, "k")
				time.Sleep(5 * time.Minute)
				if s := a.Stats(); s.Pending != 1 || s.Dropped != 0 {
					t.Fatalf("%d pending, %d dropped", s.Pending, s.Dropped)
				}
				a.stage.breakOff("invalidate", nil)
				time.Sleep(time.Second)
				for _, i := range []*instance{a, b} {
					if found := i.get(t, "k"); found.Value != "v2" {
						t.Errorf("got %+v", found)
					}
				}
			})
		})
	}
}

// A write sent after the failure makes the retry needless; one sent before does
// not, since it may have reached Redis before what it should undo.
func TestWriteSettlesPending(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance()
		put := func() { a.Put(ctx, "k", []byte("v"), cache.PutOptions{}) }
		a.stage.breakOff("invalidate", refusedByRedis)
		a.Invalidate(ctx, "k")
		put()
		if s := a.Stats(); s.Pending != 0 {
			t.Errorf("a put after it left %d pending", s.Pending)
		}
		a.stage.stageBefore("put", func() { a.Invalidate(ctx, "k") })
		put()
		if s := a.Stats(); s.Pending != 1 {
			t.Errorf("a put before it left %d pending", s.Pending)
		}
	})
	bubble(t, func(w *world) { // nor does a retry sent before
		a := w.instance()
		a.stage.breakOff("invalidate", refusedByRedis)
		a.Invalidate(ctx, "k")
		a.stage.stageBefore("invalidate", func() {
			a.Invalidate(ctx, "k")
			a.stage.breakOff("invalidate", nil)
		})
		time.Sleep(150 * time.Millisecond)
		if s := a.Stats(); s.Pending != 1 {
			t.Errorf("a retry before it left %d pending", s.Pending)
		}
	})
}

// observed is an error that does something once somebody asks what it is: the
// moment between the answer of Redis and what follows from it.
type observed struct {
	error
	asked func()
}

func (o observed) Unwrap() error {
	o.asked()
	return o.error
}

// The key is pending before the second bump: a read that comes after that skips
// L1, and one that came before is fenced by it (I13).
func TestPendingBeforeSecondBump(t *testing.T) {
	for _, when := range []string{"during a read", "before it is queued"} {
		t.Run(when, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.source.set("k", "v1")
				a := w.instance()
				a.get(t, "k")
				a.ClearLocal()
				invalidate := func() {
					w.source.set("k", "v2")
					a.Invalidate(ctx, "k")
				}
				read := func() {
					if found := a.get(t, "k"); found.Value != "v1" {
						t.Errorf("the read before: %+v", found)
					}
				}
				if when == "during a read" { // it has the old value, and no copy yet
					a.stage.breakOff("invalidate", refusedByRedis)
					a.stage.stageAfter("read", invalidate)
					read()
				} else {
					var returned atomic.Bool
					a.stage.breakOff("invalidate", observed{refusedByRedis, func() {
						if !returned.Load() && a.Stats().Pending == 0 {
							read()
						}
					}})
					invalidate()
					returned.Store(true)
				}
				if found := a.get(t, "k"); found.Value != "v2" {
					t.Errorf("the read after: %+v", found)
				}
			})
		})
	}
}

// watched is a context that tells when somebody looks into it: moments of a read
// before it has asked anybody else.
type watched struct {
	context.Context
	looked func()
}

func (c watched) Value(key any) any {
	c.looked()
	return c.Context.Value(key)
}

// A read asks for pending invalidations after it noted its stamp: at whatever moment
// of its beginning one fails, the old value is not kept (I13).
func TestInvalidationFailsAsAReadBegins(t *testing.T) {
	for name, read := range map[string]func(*instance, context.Context){
		"get":    func(i *instance, ctx context.Context) { i.Get(ctx, "k") },
		"getall": func(i *instance, ctx context.Context) { i.GetAll(ctx, []string{"k", "other"}) },
	} {
		t.Run(name, func(t *testing.T) {
			moments := 0
			for reached := true; reached; moments++ {
				reached = false
				bubble(t, func(w *world) {
					w.source.set("k", "v1")
					a := w.instance()
					a.get(t, "k")
					a.ClearLocal()
					a.stage.breakOff("invalidate", refusedByRedis)
					var looks atomic.Int64
					read(a, watched{ctx, func() {
						if looks.Add(1) == int64(moments+1) {
							reached = true
							w.source.set("k", "v2")
							a.Invalidate(ctx, "k")
						}
					}})
					if found := a.get(t, "k"); reached && found.Value != "v2" {
						t.Errorf("at moment %d: %+v", moments, found)
					}
				})
			}
			if moments < 3 {
				t.Errorf("only %d moments", moments)
			}
		})
	}
}

// One stamp serves a read that waits for a lease: when an invalidation fails
// meanwhile the read, which has asked before, does not know, and its bump keeps the
// old value out of L2 (I3, I13).
func TestInvalidationFailsDuringTheWaitForALease(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "v1")
		a, b := w.instance(), w.instance()
		release := w.source.hold("k")
		loads := async(b, "k")
		synctest.Wait()
		waits := async(a, "k")
		synctest.Wait()
		a.stage.breakOff("invalidate", refusedByRedis)
		w.source.set("k", "v2")
		a.Invalidate(ctx, "k")
		release()
		<-loads
		if found := <-waits; found.Value != "v1" || !found.Waited {
			t.Errorf("the read before: %+v", found)
		}
		if found := a.get(t, "k"); found.Value != "v2" {
			t.Errorf("the read after: %+v", found)
		}
	})
}

// A look without a load and a refresh leave L1 alone, too, while the key is pending
// (I13). The refresh was started by a hit from before the invalidation.
func TestPendingHidesL1FromLooksAndRefreshes(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // what is started begins when the test waits
	bubble(t, func(w *world) {
		w.source.set("k", "v1")
		a, b := w.instance(refreshing), w.instance(refreshing)
		a.get(t, "k")
		b.get(t, "k")
		a.stage.breakOff("invalidate", refusedByRedis)
		time.Sleep(6 * time.Second)
		defer w.source.hold("k")()
		b.get(t, "k")
		synctest.Wait() // b holds the refresh token: a would take over what L1 holds
		a.get(t, "k")
		w.source.set("k", "v2")
		a.Invalidate(ctx, "k")
		synctest.Wait()
		if found, err := a.Peek(ctx, "k"); err == nil {
			t.Errorf("a look: %+v", found)
		}
		if found := a.get(t, "k"); found.Value != "v2" {
			t.Errorf("after the refresh: %+v", found)
		}
	})
}

// A cache that closes tries once more and counts what then is left.
func TestCloseTriesPending(t *testing.T) {
	for _, mended := range []bool{true, false} {
		bubble(t, func(w *world) {
			w.source.set("k", "v")
			a := w.instance()
			a.get(t, "k")
			a.stage.breakOff("invalidate", refusedByRedis)
			a.Invalidate(ctx, "k")
			if mended {
				a.stage.breakOff("invalidate", nil)
			}
			if err := a.Close(context.Background()); err != nil {
				t.Error(err)
			}
			s := a.Stats()
			if raw := w.raw("k"); (raw == "") != mended || (s.Dropped == 0) != mended || s.Pending != 0 {
				t.Errorf("mended %v: L1 holds %q, %d dropped, %d pending", mended, raw, s.Dropped, s.Pending)
			}
		})
	}
}

// An attempt that is under way as the cache closes is carried out.
func TestCloseCutsNoAttemptShort(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "v")
		a := w.instance()
		a.get(t, "k")
		a.stage.breakOff("invalidate", refusedByRedis)
		a.Invalidate(ctx, "k")
		time.Sleep(22 * time.Second)
		a.stage.breakOff("invalidate", nil)
		closed := make(chan error, 1)
		a.stage.stageBefore("invalidate", func() {
			go func() { closed <- a.Close(ctx) }()
			synctest.Wait()
		})
		if err := <-closed; err != nil {
			t.Error(err)
		}
		if raw := w.raw("k"); raw != "" || a.Stats().Dropped != 0 {
			t.Errorf("L1 holds %q, %d dropped", raw, a.Stats().Dropped)
		}
	})
}

// Where that is configured, or nobody can load, the caller is told instead.
func TestInvalidationFails(t *testing.T) {
	bubble(t, func(w *world) {
		strict := w.instance(func(o *cache.Options) { o.Policy.InvalidateFailure = policy.Error })
		strict.stage.breakOff("invalidate", nobodyKnows)
		var failed *cache.WriteError
		if err := strict.Invalidate(ctx, "k"); !errors.As(err, &failed) || !failed.OutcomeUnknown {
			t.Errorf("got %v", err)
		}
		if s := strict.Stats(); s.Pending != 0 {
			t.Errorf("%d pending", s.Pending)
		}
		for _, c := range []struct {
			unknown policy.Unknown
			want    cache.Kind
		}{{policy.ErrorUnknown, cache.Unknown}, {policy.AbsentUnknown, cache.Absent}} {
			external := w.instance(func(o *cache.Options) { o.Loader, o.Policy.UnknownRead = nil, c.unknown })
			strict.Put(ctx, "k", []byte("v"), cache.PutOptions{})
			external.stage.breakOff("invalidate", refusedByRedis)
			external.Invalidate(ctx, "k")
			found, err := external.Get(ctx, "k")
			if found.Kind != c.want || (err != nil) != (c.want == cache.Unknown) {
				t.Errorf("unknown-read %s: %+v, %v", c.unknown, found, err)
			}
			external.stage.breakOff("invalidate", nil)
			time.Sleep(time.Second)
			if found := external.get(t, "k"); found.Kind != cache.Unpopulated {
				t.Errorf("after the retry: %+v", found)
			}
		}
	})
}
