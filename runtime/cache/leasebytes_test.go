package cache_test

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
)

func TestLeasesBeyondTheirLimitAreNotTaken(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance(func(o *cache.Options) { o.MaxLeaseBytes = 3000 })
		for _, round := range []string{"a", "b"} { // the first round must return its room
			var keys []string
			var releases []func()
			for _, name := range []string{"1", "2", "3"} {
				key := strings.Repeat(round, 1000) + name
				w.source.set(key, "v")
				keys, releases = append(keys, key), append(releases, w.source.hold(key))
			}
			states := func() string { return w.state(keys[0]) + w.state(keys[1]) + w.state(keys[2]) }
			var reading sync.WaitGroup
			reading.Go(func() {
				for _, item := range a.GetAll(ctx, keys) {
					if item.Err != nil || item.Lookup.Value != "v" {
						t.Errorf("read %q, %v", item.Lookup.Value, item.Err)
					}
				}
			})
			synctest.Wait()
			during := states()
			for _, release := range releases {
				release()
			}
			reading.Wait()
			if after := states(); during != "LL" || after != "VV" {
				t.Errorf("Redis held %q during the loads and %q afterwards, want two leases and two values", during, after)
			}
		}
	})
}

func TestPutOverALeaseCountsInFull(t *testing.T) {
	bubble(t, func(w *world) {
		var reserved []int64
		reader, writer := w.instance(), w.instance(func(o *cache.Options) {
			o.Reserve = func(bytes int64) error {
				reserved = append(reserved, bytes)
				return nil
			}
		})
		release := w.source.hold("leased")
		var reading sync.WaitGroup
		reading.Go(func() { reader.get(t, "leased") })
		synctest.Wait()
		for _, key := range []string{"leased", "absent"} {
			if err := writer.Put(ctx, key, []byte("1"), cache.PutOptions{}); err != nil {
				t.Error(err)
			}
		}
		release()
		reading.Wait()
		if len(reserved) != 2 || reserved[0] != reserved[1] {
			t.Errorf("reserved %v, want the same twice", reserved)
		}
	})
}

func TestRemoteLeasesCountUntilTheyEnd(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.lessor(func(o *cache.Options) { o.MaxLeaseBytes = 3000 })
		key := func(name string) string { return strings.Repeat(name, 1000) }
		first := a.ticket(key("1"))
		a.ticket(key("2"))
		if grant := a.getOrLease(key("3")); grant.Bypass != cache.FillRefused || w.state(key("3")) != "" {
			t.Errorf("beyond the limit: %+v", grant)
		}
		a.mustFill(key("1"), first, "v")
		a.ticket(key("3"))
		time.Sleep(time.Minute) // both leases expire
		a.ticket(key("4"))
		a.ticket(key("5"))
	})
}

func TestWritesAreMeasuredOnlyIfTheirWholeSizeIsRefused(t *testing.T) {
	bubble(t, func(w *world) {
		isFull, measured := false, 0
		errFull := cause.Mark(errors.New("full"), cause.FillFailed)
		a := w.instance(func(o *cache.Options) {
			o.TryReserve = func(int64) bool { return !isFull }
			o.Reserve = func(int64) error {
				measured++
				return errFull
			}
		})
		a.get(t, "loaded")
		if err := a.Put(ctx, "counter", []byte("1"), cache.PutOptions{}); err != nil || measured > 0 {
			t.Errorf("with room: %v, after %d measurements", err, measured)
		}
		isFull = true
		if err := a.Put(ctx, "counter", []byte("2"), cache.PutOptions{}); err != nil {
			t.Errorf("a put that adds nothing: %v", err)
		}
		if err := a.Put(ctx, "new", []byte("1"), cache.PutOptions{}); !errors.Is(err, errFull) {
			t.Errorf("a put of a new key: %v", err)
		}
		if a.get(t, "refused"); measured != 2 {
			t.Errorf("%d refusals, want those of a put and a fill", measured)
		}
	})
}
