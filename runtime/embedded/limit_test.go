package embedded

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

const testLimit = 64 << 10

type fixture struct {
	*testing.T
	server *Server
	ns     *l1.Namespace
}

// limited runs test against a limited server, on which versions order the keys
// that end in "versioned".
func limited(t *testing.T, test func(f fixture)) {
	synctest.Test(t, func(t *testing.T) {
		server, err := NewLimited(Limit{MaxBytes: testLimit, TombstoneTTL: func(key string) time.Duration {
			if strings.HasSuffix(key, "versioned") {
				return time.Hour
			}
			return 0
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		client := l1.Open(l1.Options{Mode: l1.Standalone, Addresses: []string{"embedded"}, Dial: server.Dial, Logger: slog.New(slog.DiscardHandler)})
		defer client.Close()
		test(fixture{t, server, client.Namespace("n", entry.NewNodeID())})
	})
}

func value(kib int, version uint64, ttl time.Duration) l1.Fill {
	return l1.Fill{State: entry.Value, TTL: ttl, Version: version, Body: entry.Body{Payload: strings.Repeat("x", kib<<10)}}
}

func (f fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f fixture) store(key string, fill l1.Fill) error {
	_, err := f.ns.PutIfNewer(f.Context(), key, fill, false, true)
	return err
}

func (f fixture) read(key string) l1.Reading {
	f.Helper()
	reading, err := f.ns.Read(f.Context(), key, l1.Ask{MaxValueBytes: testLimit})
	f.must(err)
	return reading
}

func (f fixture) wantFull(err error) {
	f.Helper()
	refused, ok := errors.AsType[*l1.Error](err)
	if !ok || refused.OutcomeUnknown || !strings.Contains(err.Error(), "redis.embedded-max-bytes = 64KiB") {
		f.Fatalf("got %v, want a refusal that names the limit", err)
	}
}

func TestEvictsOnlyLeastRecentlyUsedCacheEntries(t *testing.T) {
	limited(t, func(f fixture) {
		ctx := f.Context()
		f.must(f.store("stored", value(8, 1, time.Hour)))
		f.must(l1.Sets{Namespace: f.ns}.Replace(ctx, "set", []string{"a"}, time.Hour))
		for _, key := range []string{"hot", "cold", "versioned"} {
			f.must(f.ns.Put(ctx, key, value(4, 5, policy.Forever)))
		}
		_, err := f.ns.Read(ctx, "leased", l1.Ask{Lease: true, LeaseTTL: time.Minute})
		f.must(err)
		_, _, err = f.ns.DropIfNewer(ctx, "deleted", 5, l1.Remains{TombstoneTTL: time.Hour})
		f.must(err)
		for i := range 40 {
			f.must(f.ns.Put(ctx, strconv.Itoa(i), value(4, 0, time.Hour)))
			f.read("hot")
		}
		for key, want := range map[string]l1.Kind{"stored": l1.Hit, "set": l1.ForeignType, "hot": l1.Hit, "39": l1.Hit,
			"leased": l1.Held, "cold": l1.Miss, "versioned": l1.Miss, "25": l1.Miss} {
			if got := f.read(key).Kind; got != want {
				f.Errorf("%s: kind %v, want %v", key, got, want)
			}
		}
		for key, want := range map[string]uint64{"versioned": 5, "deleted": 5, "cold": 0} {
			if floor, err := f.ns.PutIfNewer(ctx, key, value(1, 4, time.Hour), true, false); floor != want || err != nil {
				f.Errorf("%s: version floor %d, %v; want %d", key, floor, err, want)
			}
		}
	})
}

func TestFullStoreRefusesGrowthAndChangesNothing(t *testing.T) {
	limited(t, func(f fixture) {
		ctx, sets := f.Context(), l1.Sets{Namespace: f.ns}
		f.must(f.store("big", value(56, 1, time.Second)))
		f.must(sets.Replace(ctx, "set", []string{"a"}, policy.Forever))
		f.must(f.ns.Put(ctx, "cached", value(1, 0, time.Hour)))

		f.wantFull(f.store("new", value(10, 1, time.Hour)))
		f.wantFull(f.ns.Put(ctx, "new", value(10, 0, time.Hour)))
		f.must(f.store("big", value(56, 2, time.Second)))
		f.wantFull(f.store("big", value(64, 3, policy.Forever)))
		f.wantFull(sets.Replace(ctx, "set", []string{strings.Repeat("m", 10<<10)}, time.Second))
		if f.read("big").Entry.Version != 2 || f.read("new").Kind != l1.Miss || f.read("cached").Kind != l1.Hit {
			f.Error("a refused write changed or evicted an entry")
		}

		time.Sleep(2 * time.Second) // big expires
		if members, err := f.server.redis.Members("cocache:{}n:set"); err != nil || strings.Join(members, ",") != "a" {
			f.Errorf("the set has %d members, %v; want it unchanged", len(members), err)
		}
		f.must(f.store("new", value(56, 1, time.Hour)))
		_, err := f.ns.Delete(ctx, "new")
		f.must(err)
		f.must(f.store("another", value(56, 1, time.Hour)))
	})
}

func TestTagsAreEvicted(t *testing.T) {
	limited(t, func(f fixture) {
		for i := range 2 * testLimit / keyOverhead {
			_, err := f.ns.TagIDs(f.Context(), []string{strconv.Itoa(i)}, 24*time.Hour)
			f.must(err)
		}
		f.must(f.store("value", value(32, 1, time.Hour)))
	})
}
