package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/region"
	"github.com/cocache/cocache/host/telemetry/metrics"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/invalidation"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/regionlog"
	"github.com/cocache/cocache/tests/support/capture"
)

const (
	items     = "items: { codec: string, tags: true, ttl: 1h }"
	itemKey   = "example.com/a/\xff"
	otherKey  = "other"
	oldValue  = "old"
	refusal   = "READONLY You can't write against a read only replica."
	delivered = 5 * time.Second // exceeds the largest backoff plus spoolInterval
)

// restarts has an instance that keeps running, and starts others that share its Redis and a directory of their own.
// Time stands still unless a test sleeps, so an instance delivers nothing while it starts.
type restarts struct {
	tenantFixture
	state string
}

func withRestarts(t *testing.T, test func(f restarts)) {
	withTenants(t, func(f tenantFixture) {
		f.apply(items)
		f.define("shop", items)
		test(restarts{f, f.TempDir()})
	})
}

// instance is one process.
type instance struct {
	fixture
	log    *capture.Buffer
	expire context.CancelFunc
	exit   func()
}

func (f restarts) start(namespaces ...string) instance {
	return f.startWith(func(*config.Config) {}, namespaces...)
}

func (f restarts) startWith(change func(*config.Config), namespaces ...string) instance {
	in := instance{fixture: f.fixture, log: &capture.Buffer{}}
	in.dir = f.state
	cfg, o := in.config(namespaces...), f.opts
	change(cfg)
	o.Metrics = metrics.New("")
	o.Log = slog.New(slog.NewTextHandler(in.log, nil))
	o.Redis = l1.Open(l1.Options{Mode: l1.Standalone, Addresses: []string{"embedded"}, Dial: f.redis.Dial, Logger: o.Log})
	feed := channel.Open(o.Redis, channel.Options{Logger: o.Log})
	o.Feed = feed
	o.Region = region.New(cfg, region.Options{Redis: o.Redis, Log: o.Log})
	var deadline context.Context
	deadline, in.expire = context.WithCancel(context.Background())
	in.Registry = New(deadline, cfg, o)
	stopSaving := in.SaveQueues().Stop
	in.exit = sync.OnceFunc(func() {
		stopSaving()
		feed.Close()
		o.Redis.Close()
	})
	if err := in.Apply(f.Context(), cfg); err != nil {
		f.Fatal(err)
	}
	return in
}

// stop shuts the instance down while Redis refuses writes. Redis accepts them again afterwards.
func (in instance) stop() {
	in.redis.Refuse(refusal)
	defer in.redis.Refuse("")
	in.expire()
	_ = in.Close() // it may report the deadline
	in.exit()
}

func (in instance) wantLog(text string) {
	in.Helper()
	if !strings.Contains(in.log.String(), text) {
		in.Errorf("the log lacks %q:\n%s", text, in.log)
	}
}

func (f fixture) cache(name string) *cache.Cache {
	v := f.mustAcquire(name)
	defer v.Release()
	return v.Space.Underlying()
}

// fill stores two values through the instance that keeps running. Only that of itemKey has a tag.
func (f restarts) fill(name string) {
	f.Helper()
	puts := []cache.Put{{Key: itemKey, Value: []byte(oldValue)}, {Key: otherKey, Value: []byte(oldValue)}}
	puts[0].Tags = cache.NewTags("t")
	if err := errors.Join(f.cache(name).PutAll(f.Context(), puts)...); err != nil {
		f.Fatal(err)
	}
}

type invalidate func(context.Context, *cache.Cache) []cache.Invalidation

func byKey(ctx context.Context, c *cache.Cache) []cache.Invalidation {
	return c.InvalidateAll(ctx, []string{itemKey})
}

// queue begins an outage, and makes the instance accept an invalidation.
func (in instance) queue(name string, send invalidate) {
	in.Helper()
	c := in.cache(name)
	in.redis.Refuse(refusal)
	if slices.ContainsFunc(send(in.Context(), c), func(o cache.Invalidation) bool { return !o.Queued }) {
		in.Fatal("an invalidation was not queued")
	}
}

// saved leaves the file of an invalidation of itemKey, and returns its path.
func (f restarts) saved(name string) string {
	f.Helper()
	f.fill(name)
	in := f.start(items)
	in.queue(name, byKey)
	in.stop()
	return f.wantFiles(1)[0]
}

func (f restarts) wantFiles(count int) []string {
	f.Helper()
	synctest.Wait()
	paths, err := filepath.Glob(filepath.Join(f.state, spoolRoot, "*", "*"))
	if err != nil || len(paths) != count {
		f.Fatalf("want %d files: %v, %v", count, paths, err)
	}
	return paths
}

func (f fixture) wantOld(name, key string, want bool) {
	f.Helper()
	if got := f.read(name, key); (got == oldValue) != want {
		f.Errorf("%s of %s is %q; want the old value: %v", key, name, got, want)
	}
}

func (f restarts) wantDelivery(name string) {
	f.Helper()
	time.Sleep(delivered)
	f.wantFiles(0)
	f.wantOld(name, itemKey, false)
}

func TestQueuedInvalidationsSurviveARestart(t *testing.T) {
	for kind, c := range map[string]struct {
		send       invalidate
		everything bool
	}{
		"key": {send: byKey},
		"tag": {send: func(ctx context.Context, c *cache.Cache) []cache.Invalidation {
			return c.InvalidateTags(ctx, []string{"t"})
		}},
		"prefix": {send: func(ctx context.Context, c *cache.Cache) []cache.Invalidation {
			return c.InvalidatePrefixes(ctx, []string{"example.com/"})
		}},
		"path": {send: func(ctx context.Context, c *cache.Cache) []cache.Invalidation {
			return c.InvalidatePathPrefixes(ctx, []string{"/a/"})
		}},
		"all": {everything: true, send: func(ctx context.Context, c *cache.Cache) []cache.Invalidation {
			return []cache.Invalidation{c.InvalidateNamespace(ctx)}
		}},
		"overflow": {everything: true, send: func(ctx context.Context, c *cache.Cache) (all []cache.Invalidation) {
			for i := range invalidation.MaxPrefixes + 1 { // prefixes fill the queue sooner than keys
				all = append(all, c.InvalidatePrefixes(ctx, []string{fmt.Sprint(i, "/")})...)
			}
			return all
		}},
	} {
		for _, name := range []string{"items", "shop/items"} {
			t.Run(kind+" in "+name, func(t *testing.T) {
				withRestarts(t, func(f restarts) {
					f.fill(name)
					first := f.start(items)
					first.queue(name, c.send)
					first.stop()
					if err := first.LostInvalidations(); err != nil {
						f.Error(err)
					}
					if err := first.UndeliveredInvalidations(); err == nil || !strings.HasSuffix(err.Error(), "on: "+name) {
						f.Errorf("the saved queue is reported as %v", err)
					}
					time.Sleep(delivered) // the other instance reconnects
					second := f.start(items)
					defer second.stop()
					second.wantOld(name, itemKey, false)
					f.wantOld(name, itemKey, true) // so it has not been delivered
					f.wantDelivery(name)
					second.wantOld(name, otherKey, !c.everything)
				})
			})
		}
	}
}

func TestInstanceThatNeverStartsReportsSavedInvalidations(t *testing.T) {
	withRestarts(t, func(f restarts) {
		f.saved("items")
		own := f.fixture
		own.dir = f.state
		unstarted := New(f.Context(), own.config(items), f.opts)
		if err := errors.Join(unstarted.Close(), unstarted.UndeliveredInvalidations()); !errors.Is(err, ErrUndelivered) {
			f.Errorf("before the delivery: %v", err)
		}
		in := f.start(items)
		f.wantDelivery("items")
		in.stop()
		if err := in.UndeliveredInvalidations(); err != nil {
			f.Errorf("after the delivery: %v", err)
		}
	})
}

func TestSavedInvalidationsNeedNoOpenNamespace(t *testing.T) {
	for _, name := range []string{"items", "shop/items"} {
		withRestarts(t, func(f restarts) {
			f.saved(name)
			in := f.start(keep)
			defer in.stop()
			f.redis.Refuse(refusal)
			time.Sleep(time.Second)
			if in.BacklogError() == nil {
				f.Error("readiness does not see the queue")
			}
			f.redis.Refuse("")
			f.wantDelivery(name)
			f.want("open namespaces", strings.Join(in.OpenTenantNamespaces(), " "), "")
		})
	}
}

func TestSavedInvalidationsStayUntilTheyAreDelivered(t *testing.T) {
	withRestarts(t, func(f restarts) {
		path := f.saved("items")
		for _, p := range []string{path, filepath.Dir(path)} {
			if info, err := os.Stat(p); err != nil || info.Mode().Perm()&0o077 != 0 {
				f.Errorf("others may read %s: %v", p, err)
			}
		}
		second := f.start(keep)
		defer second.stop()
		f.wantFiles(1) // which is what a crash would leave
		second.stop()
		f.want("after another restart", f.wantFiles(1)[0], path)
		third := f.start(keep)
		defer third.stop()
		third.apply(items)
		third.wantOld("items", itemKey, false)
		f.wantDelivery("items")
	})
}

func TestQueueIsSavedBeforeTheWaitForRedis(t *testing.T) {
	for _, closeIt := range []func(instance){
		func(in instance) { go func() { _ = in.Close() }() },
		func(in instance) { in.apply(keep) },
	} {
		withRestarts(t, func(f restarts) {
			f.fill("items")
			in := f.start(items)
			defer in.stop()
			in.queue("items", byKey)
			closeIt(in)
			f.wantFiles(1)
			f.redis.Refuse("")
			f.wantDelivery("items")
		})
	}
}

func TestSavedInvalidationsFollowTheDirectory(t *testing.T) {
	withRestarts(t, func(f restarts) {
		f.saved("items")
		second := f.start(keep)
		f.state = f.TempDir()
		second.dir = f.state
		second.apply(keep)
		second.stop()
		defer f.start(keep).stop()
		f.wantDelivery("items")
	})
}

func TestInstancesShareADirectory(t *testing.T) {
	withRestarts(t, func(f restarts) {
		f.fill("items")
		a, b, running := f.start(items), f.start(items), f.start(items)
		defer running.stop()
		a.queue("items", byKey)
		b.queue("items", func(ctx context.Context, c *cache.Cache) []cache.Invalidation {
			return c.InvalidateAll(ctx, []string{otherKey})
		})
		a.stop()
		b.stop()
		f.wantFiles(2)
		f.wantDelivery("items")
		f.wantOld("items", otherKey, false)
	})
}

func TestSavedInvalidationsAreLeftToTheirKeyspace(t *testing.T) {
	withRestarts(t, func(f restarts) {
		f.saved("items")
		other := f.startWith(func(cfg *config.Config) { cfg.Redis.KeyPrefix = "other:" }, items)
		defer other.stop()
		time.Sleep(delivered)
		f.wantFiles(1)
		other.wantLog("saved for another Redis")
		defer f.startWith(func(cfg *config.Config) { cfg.Redis.Addresses = []string{"promoted"} }, items).stop()
		f.wantDelivery("items")
	})
}

func TestUnreadableSavedInvalidationsInvalidateTheNamespace(t *testing.T) {
	for content, reason := range map[string]string{"": "damaged", "cocache-invalidations 2\n": "reads only format 1"} {
		withRestarts(t, func(f restarts) {
			if err := os.WriteFile(f.saved("items"), []byte(content), 0o600); err != nil {
				f.Fatal(err)
			}
			in := f.start(items)
			defer in.stop()
			in.wantLog(reason)
			in.wantOld("items", itemKey, false)
			f.wantDelivery("items")
		})
	}
}

func TestSavedInvalidationsSpareStoresAndDeletedTenants(t *testing.T) {
	const store = "items: { type: store, codec: string }"
	for _, name := range []string{"items", "shop/items", "gone/items"} {
		withRestarts(t, func(f restarts) {
			f.define("gone deleted", items)
			f.saved(name)
			f.define("shop", store)
			f.delete("gone")
			in := f.start(store)
			defer in.stop()
			in.wantLog("discarded saved invalidations")
			f.wantFiles(0)
		})
	}
	withRestarts(t, func(f restarts) {
		f.saved("items")
		in := f.start(keep)
		defer in.stop()
		if err := in.Apply(f.Context(), in.config(store)); err == nil || !strings.Contains(err.Error(), "pending invalidations") {
			f.Errorf("a store took the name: %v", err)
		}
	})
}

func TestSavedInvalidationKeepsTheVersion(t *testing.T) {
	const versioned = "prices: { type: versioned-cache, codec: string }"
	for _, after := range []string{versioned, keep} {
		withRestarts(t, func(f restarts) {
			f.apply(versioned)
			put := func(version uint64) error {
				prices := f.find("prices").active().Space.(*cache.Versioned)
				return prices.PutIfNewer(f.Context(), itemKey, []byte(oldValue), version, cache.PutOptions{})
			}
			if err := put(5); err != nil {
				f.Fatal(err)
			}
			first := f.start(versioned)
			first.queue("prices", byKey)
			first.stop()
			defer f.start(after).stop()
			f.wantDelivery("prices")
			if err := put(4); !errors.As(err, new(*cache.NotNewerError)) {
				f.Errorf("a put of an older version: %v", err)
			}
		})
	}
}

func TestSavedInvalidationsReachOtherRegions(t *testing.T) {
	withRestarts(t, func(f restarts) {
		inRegion := func(cfg *config.Config) { cfg.Region.Name = "eu" }
		first := f.startWith(inRegion, items)
		first.queue("items", byKey)
		first.stop()
		second := f.startWith(inRegion, keep)
		defer second.stop()
		log := regionlog.New(second.opts.Redis, regionlog.Options{Region: "eu", Logger: f.opts.Log})
		before, err := log.Read(f.Context(), "", 0)
		if err != nil {
			f.Fatal(err)
		}
		f.wantDelivery("items")
		after, err := log.Read(f.Context(), before.Cursor, 0)
		if err != nil || len(after.Records) != 1 || !strings.Contains(string(after.Records[0]), itemKey) {
			f.Errorf("the region log has %+v: %v", after, err)
		}
	})
}

func TestUnsavedInvalidationsAreReported(t *testing.T) {
	for _, repaired := range []bool{false, true} {
		withRestarts(t, func(f restarts) {
			obstacle := filepath.Join(f.state, spoolRoot) // unlike permissions, it also stops root
			if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
				f.Fatal(err)
			}
			in := f.start(items)
			defer in.stop()
			in.queue("shop/items", byKey)
			closed := background(func() { _ = in.Close() })
			synctest.Wait()
			if repaired {
				_ = os.Remove(obstacle) // a failure shows below
			}
			in.expire()
			<-closed
			f.redis.Refuse("")
			if err := in.LostInvalidations(); repaired && err == nil {
				f.wantFiles(1)
			} else if repaired || err == nil || !strings.HasSuffix(err.Error(), "invalidate-all on: shop/items") {
				f.Errorf("repaired: %v; got %v", repaired, err)
			} else {
				in.wantLog("invalidations dropped")
			}
		})
	}
}
