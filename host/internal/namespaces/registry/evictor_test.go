package registry

import (
	"fmt"
	"runtime/metrics"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/internal/instance/memory"
)

// withRoomFor runs a test whose memory holds that many namespaces, and whose tenants have a long idle timeout.
func withRoomFor(t *testing.T, namespaces int64, test func(f tenantFixture, define func(tenant string, namespaces ...string))) {
	c := newCatalog()
	var running atomic.Pointer[Registry]
	var collections atomic.Uint64
	staged(t, []string{keep}, func(f fixture) {
		running.Store(f.Registry)
		test(tenantFixture{f, c}, func(tenant string, namespaces ...string) {
			tenantFixture{f, c}.define(tenant, namespaces...)
			c.locked(func() { c.tenants[tenant].IdleTimeout = time.Hour })
		})
	}, func(o *Options) {
		o.Catalog, o.Memory = c, func() memory.Usage {
			excess := running.Load().tenants.open.Load() - namespaces
			return memory.Usage{Collections: collections.Add(1), Shortage: excess * namespaceBytes, Limit: reservedShare * namespaceBytes}
		}
	})
}

func TestShortageClosesTheLeastRecentlyUsed(t *testing.T) {
	withRoomFor(t, 2, func(f tenantFixture, define func(string, ...string)) {
		define("shop", "a: {}", "b: {}")
		define("blog", "c: {}")
		for _, name := range []string{"shop/a", "blog/c", "shop/a", "shop/b"} {
			f.read(name, "k")
			time.Sleep(minIdle)
		}
		f.wantOpen("with room for two", "shop/a shop/b")
		if f.tenants.find("blog") != nil || !slices.Equal(f.catalog.released, []string{"blog"}) {
			f.Errorf("the closed tenant has state; released: %v", f.catalog.released)
		}
	})
}

// Closed namespaces count as used until a garbage collection, and an idle service starts none.
func TestClosingMuchIsFollowedByOneCollection(t *testing.T) {
	forced := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/cycles/forced:gc-cycles"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	const open = 10
	for excess, want := range map[int64]uint64{1: 0, 3: 1} {
		withTenants(t, func(f tenantFixture) {
			var namespaces []string
			for n := range open {
				namespaces = append(namespaces, fmt.Sprintf("n%d: {}", n))
			}
			f.define("shop", namespaces...)
			for n := range open {
				f.read(fmt.Sprint("shop/n", n), "k")
			}
			before := forced()
			v := evictor{tenants: &f.tenants, log: f.opts.Log, memory: func() memory.Usage {
				now := memory.Usage{Collections: forced() - before, Limit: 3 * collectShare * namespaceBytes / 2}
				if now.Collections == 0 {
					now.Shortage = excess * namespaceBytes
				}
				return now
			}}
			time.Sleep(minIdle)
			for range 4 {
				v.round()
				synctest.Wait()
			}
			if closed, collections := open-f.tenants.open.Load(), forced()-before; closed != excess || collections != want {
				f.Errorf("%d too many: %d were closed, with %d collections; want %d", excess, closed, collections, want)
			}
		})
	}
}

func TestShortageSparesWhatIsInUse(t *testing.T) {
	withRoomFor(t, 0, func(f tenantFixture, define func(string, ...string)) {
		define("shop", "steady: {}", "busy: {}", "idle: {}")
		defer f.mustAcquire("shop/busy").Release()
		for range 2 * steadyAfter / evictInterval {
			f.read("shop/steady", "k")
			time.Sleep(evictInterval)
		}
		f.read("shop/idle", "k")
		time.Sleep(steadyIdle / 2)
		f.wantOpen("without room", "shop/busy shop/steady")
	})
}

func TestClosingKeepsUpWithOpenings(t *testing.T) {
	const room, perRound = 100, 32
	withRoomFor(t, room, func(f tenantFixture, define func(string, ...string)) {
		var namespaces []string
		for n := range 16 {
			namespaces = append(namespaces, fmt.Sprintf("n%d: {}", n))
		}
		for tenant := range 20 {
			define(fmt.Sprint("t", tenant), namespaces...)
			for n := range namespaces {
				f.read(fmt.Sprintf("t%d/n%d", tenant, n), "k")
			}
			time.Sleep(evictInterval / 2)
			synctest.Wait()
			if open := len(f.OpenTenantNamespaces()); open > room+perRound {
				f.Fatalf("%d namespaces are open, with room for %d", open, room)
			}
		}
	})
}

func TestUnusedNamespaceBecomesQuiet(t *testing.T) {
	withRoomFor(t, 10, func(f tenantFixture, define func(string, ...string)) {
		define("shop", "users: {}")
		v := f.mustAcquire("shop/users")
		v.Release()
		first := v.Quiet()
		time.Sleep(quietAfter)
		later := v.Quiet()
		f.read("shop/users", "k")
		if first || !later || v.Quiet() {
			f.Errorf("quiet at first: %t, later: %t, after a read: %t", first, later, v.Quiet())
		}
	})
}
