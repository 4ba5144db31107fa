package cache_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/tests/wire"
)

func lazy(o *cache.Options) { o.Lazy = true }

// lazyReader returns a lazy instance behind w.tap, and a writer that has stored "old" under "k".
func (w *world) lazyReader() (reader, writer *instance) {
	writer = w.instance()
	succeed(w.t, writer.Put(ctx, "k", []byte("old"), cache.PutOptions{}))
	w.tap = wire.New(w.redis.Dial)
	reader = w.instance(lazy)
	synctest.Wait()
	return reader, writer
}

func (w *world) subscribed() bool {
	return slices.ContainsFunc(w.tap.Sent(), func(c wire.Command) bool {
		return c.Is("SUBSCRIBE") && slices.Contains(c.Words, "cocache:inv:n")
	})
}

func wantLookup(t *testing.T, found cache.Lookup, value string, source cache.Source) {
	t.Helper()
	if found.Value != value || found.Source != source {
		t.Errorf("got %q from %v, want %q from %v", found.Value, found.Source, value, source)
	}
}

func TestFirstReadSubscribes(t *testing.T) {
	reads := map[string]func(*world, *instance) error{
		"get":    func(_ *world, i *instance) error { _, err := i.Get(ctx, "k"); return err },
		"getall": func(_ *world, i *instance) error { return i.GetAll(ctx, []string{"k", "j"})[0].Err },
		"peek":   func(_ *world, i *instance) error { _, err := i.Peek(ctx, "k"); return err },
		"lease": func(w *world, i *instance) error {
			client := l1.Open(l1.Options{Addresses: []string{"embedded"}, Dial: w.redis.Dial, Logger: w.log})
			defer client.Close()
			_, err := cache.NewRemote(i.Cache, client.Namespace("n", entry.NewNodeID()), nil).GetOrLease(ctx, "k", cache.LeaseOptions{})
			return err
		},
	}
	for name, read := range reads {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				reader, writer := w.lazyReader()
				succeed(t, reader.Invalidate(ctx, "other"))
				if time.Sleep(time.Minute); w.subscribed() {
					t.Error("subscribed before the first read")
				}
				succeed(t, read(w, reader))
				wantLookup(t, reader.get(t, "k"), "old", cache.FromL2)
				succeed(t, writer.Put(ctx, "k", []byte("new"), cache.PutOptions{}))
				synctest.Wait()
				wantLookup(t, reader.get(t, "k"), "new", cache.FromL1)
			})
		})
	}
}

// I25: a write whose frame precedes the subscription is visible to the first read.
func TestFirstReadWaitsForTheSubscription(t *testing.T) {
	bubble(t, func(w *world) {
		reader, writer := w.lazyReader()
		w.tap.Hold(wire.Feed)
		for range 3 {
			go reader.get(t, "k")
		}
		synctest.Wait()
		succeed(t, writer.Put(ctx, "k", []byte("new"), cache.PutOptions{}))
		w.tap.Release()
		synctest.Wait()
		wantLookup(t, reader.get(t, "k"), "new", cache.FromL2)
	})
}

func TestNothingIsKeptBeforeTheFirstConfirmation(t *testing.T) {
	bubble(t, func(w *world) {
		reader, writer := w.lazyReader()
		w.tap.Hold(wire.Feed)
		defer w.tap.Release()
		wantLookup(t, reader.get(t, "k"), "old", cache.FromL1)
		succeed(t, writer.Put(ctx, "k", []byte("new"), cache.PutOptions{}))
		wantLookup(t, reader.get(t, "k"), "new", cache.FromL1)
	})
}

// The read gives up waiting and reads L1. A write is missed, and the confirmation arrives before
// the read stores its result.
func TestLateConfirmationFencesTheFirstRead(t *testing.T) {
	bubble(t, func(w *world) {
		reader, writer := w.lazyReader()
		w.tap.Hold(wire.Feed)
		reader.stage.stageAfter("read", func() {
			succeed(t, writer.Put(ctx, "k", []byte("new"), cache.PutOptions{}))
			w.tap.Release()
			time.Sleep(time.Second)
		})
		wantLookup(t, reader.get(t, "k"), "old", cache.FromL1)
		wantLookup(t, reader.get(t, "k"), "new", cache.FromL1)
	})
}

// The second process finds the derived entry in L1, so nothing there ever reads the input.
func TestDependentSubscribesToItsInput(t *testing.T) {
	bubble(t, func(w *world) {
		w.source.set("k", "old")
		first, second := w.pair(tagCapable, lazy), w.pair(tagCapable, lazy)
		synctest.Wait()
		wantLookup(t, first.derived.get(t, "k"), "of old", cache.FromLoader)
		wantLookup(t, first.derived.get(t, "k"), "of old", cache.FromL2)
		wantLookup(t, second.derived.get(t, "k"), "of old", cache.FromL1)
		wantLookup(t, second.derived.get(t, "k"), "of old", cache.FromL2)
		succeed(t, first.input.Put(ctx, "k", []byte("new"), cache.PutOptions{}))
		synctest.Wait()
		wantLookup(t, second.derived.get(t, "k"), "of new", cache.FromLoader)
	})
}
