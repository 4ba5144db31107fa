package l1

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/internal/coalesce"
	"github.com/cocache/cocache/tests/wire"
)

func TestCoalescedLeasesAndFillsKeepTheirKeys(t *testing.T) {
	bubble(t, Options{}, func(w *world, tap *wire.Wire) {
		tap.Slow(wire.All, 2*time.Millisecond)
		const keys = 3 * coalesce.MaxRequests
		var loads sync.WaitGroup
		for i := range keys {
			key := strconv.Itoa(i)
			loads.Go(func() {
				lease, err := w.a.Read(ctx, key, forLease)
				if err != nil || lease.Kind != Leased {
					t.Errorf("read of %s: %+v, %v", key, lease, err)
				}
				if i%2 == 1 {
					lease.Token = w.a.tokens.Next()
				}
				if filled, err := w.a.Fill(ctx, key, lease.Token, value(key)); err != nil || filled.Stored != (i%2 == 0) {
					t.Errorf("fill of %s: %+v, %v", key, filled, err)
				}
			})
		}
		loads.Wait()
		for i := 0; i < keys; i += 2 {
			if key := strconv.Itoa(i); w.entry(key).Payload != key {
				t.Errorf("%s holds %q", key, w.entry(key).Payload)
			}
		}
	})
}

func TestCanceledCallerDoesNotFailItsBatch(t *testing.T) {
	bubble(t, Options{}, func(w *world, tap *wire.Wire) {
		tap.Slow(wire.All, 2*time.Millisecond)
		canceled, cancel := context.WithCancel(ctx)
		var loads sync.WaitGroup
		for i := range 2 * coalesce.MaxRequests {
			loads.Go(func() {
				caller := []context.Context{ctx, canceled}[i%2]
				if r, err := w.a.Read(caller, strconv.Itoa(i), forLease); caller == ctx && (err != nil || r.Kind != Leased) {
					t.Errorf("read %d: %+v, %v", i, r, err)
				}
			})
			if i == 0 {
				synctest.Wait() // The others now find a call in progress.
			}
		}
		synctest.Wait()
		cancel()
		loads.Wait()
	})
}

func TestLargeEntryIsReadWithoutTheScript(t *testing.T) {
	bubble(t, Options{}, func(w *world, tap *wire.Wire) {
		w.put("k", longValue)
		w.read(w.a, "other", Ask{}) // Redis caches the script.
		tap.Forget()
		if r := w.read(w.a, "k", forLease); r.Kind != Hit || r.Entry.Body != longValue.Body || r.Left != longValue.TTL {
			t.Errorf("read %v with %d bytes and %v left", r.Kind, len(r.Entry.Payload), r.Left)
		}
		if fast, scripts := reads(tap); fast != 1 || scripts != 1 {
			t.Errorf("%d fast reads and %d scripts, want one script for the length and one fast read", fast, scripts)
		}
	})
}

func TestLargeExpiredEntryIsLeftToTheScript(t *testing.T) {
	bubble(t, Options{}, func(w *world, _ *wire.Wire) {
		expiring := longValue
		expiring.TTL, expiring.Grace = time.Second, time.Hour
		w.put("grace", expiring)
		w.put("lease", expiring)
		w.put("live", longValue)
		time.Sleep(2 * time.Second)
		withGrace := forLease
		withGrace.Grace = time.Hour
		if r := w.read(w.a, "grace", withGrace); r.Kind != Expired || !r.Granted() {
			t.Errorf("with grace: %v, granted %v", r.Kind, r.Granted())
		}
		got := w.a.ReadAll(ctx, []string{"live", "lease"}, forLease)
		if got[0].Reading.Kind != Hit || got[1].Reading.Kind != Leased {
			t.Errorf("without grace: %v (%v) and %v (%v)", got[0].Reading.Kind, got[0].Err, got[1].Reading.Kind, got[1].Err)
		}
	})
}
