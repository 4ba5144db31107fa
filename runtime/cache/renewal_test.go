package cache_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/explain"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

var errPageOrigin = errors.New("the page's origin is down")

// chain is one process in which a page is computed from a part, and the part from a rate. All use the
// key "k", and only the page has a grace period unless a test says otherwise.
type chain struct {
	rate, part, page *instance
	rates            *l1.Namespace
}

const rateTTL = 2 * time.Second

func (w *world) chain(rate, page policy.Policy) *chain {
	c, group := &chain{}, new(cache.Group)
	client := l1.Open(l1.Options{Addresses: []string{"embedded"}, Dial: w.redis.Dial, Logger: w.log, Heartbeat: time.Hour})
	w.t.Cleanup(client.Close)
	from := func(input **instance, row string) loader.Loader {
		return loader.Func(func(ctx context.Context, req loader.Request) (loader.Result, error) {
			found, err := (*input).Get(ctx, req.Key)
			if err == nil {
				_, err = w.source.Load(ctx, loader.Request{Key: row})
			}
			return loader.Result{Value: []byte(found.Value)}, err
		})
	}
	open := func(name string, p policy.Policy, change func(*cache.Options)) *instance {
		p.Tags, p.Codec, p.TTLJitter = true, policy.String, policy.NoJitter
		o := cache.Options{Name: name, Feed: silentFeed{}, Node: entry.NewNodeID(), Logger: w.log, Group: group, Policy: p}
		o.L1 = client.Namespace(name, o.Node)
		change(&o)
		opened, err := cache.New(ctx, o)
		w.closing(opened, err)
		return &instance{Cache: opened}
	}
	rate.TTL, rate.AbsentTTL = rateTTL, rateTTL
	c.rate = open("n", rate, func(o *cache.Options) {
		c.rates = o.L1.(*l1.Namespace)
		o.Loader = loader.Func(func(ctx context.Context, req loader.Request) (loader.Result, error) {
			res, err := w.source.Load(ctx, req)
			res.Tags = []string{"t"}
			return res, err
		})
	})
	c.part = open("part", policy.Policy{}, func(o *cache.Options) { o.Loader = from(&c.rate, "part") })
	c.page = open("page", page, func(o *cache.Options) { o.Loader = from(&c.part, "page") })
	return c
}

func (c *chain) expectGrace(t *testing.T, value string, why cache.Grace) {
	t.Helper()
	if found, err := c.page.Get(ctx, "k"); err != nil || found.Value != value || found.Grace != why {
		t.Errorf("page = %q with grace %q and error %v, want %q with %q", found.Value, found.Grace, err, value, why)
	}
}

var (
	anHourOfGrace = policy.Policy{StaleIfError: time.Hour}
	ratePolicies  = map[string]policy.Policy{
		"no grace":   {},
		"grace":      {StaleIfError: time.Minute},
		"revalidate": {StaleWhileRevalidate: time.Hour},
		"stale-ttl":  {StaleTTL: time.Minute},
	}
)

func TestRenewedInputKeepsTheGracePeriod(t *testing.T) {
	t.Parallel()
	for name, rate := range ratePolicies {
		for _, row := range []string{"old", ""} {
			t.Run(fmt.Sprintf("%s, value %q", name, row), func(t *testing.T) {
				bubble(t, func(w *world) {
					c := w.chain(rate, anHourOfGrace)
					if row != "" {
						w.source.set("k", row)
					}
					c.page.expectFrom(t, "k", row, cache.FromLoader)
					w.source.fail("page", errPageOrigin)
					for _, step := range []func(){
						func() {},                                    // the page's own load renews the inputs
						func() { c.rate.get(t, "k") },                // another reader does
						func() { w.source.set("k", "new") },          // with other bytes
						func() { w.source.fail("k", errPageOrigin) }, // the renewal fails
						func() { w.source.fail("k", nil) },           // and succeeds again
						func() { c.cleanUpRate(t) },                  // the expired input loses its value
					} {
						time.Sleep(9 * time.Minute)
						step()
						c.expectGrace(t, row, cache.GraceError)
					}
					time.Sleep(10 * time.Minute)
					if _, err := c.page.Get(ctx, "k"); !errors.Is(err, errPageOrigin) {
						t.Errorf("after the grace period: %v", err)
					}
					time.Sleep(2 * time.Hour)
					if state := w.state("k"); state != "" {
						t.Errorf("the input is still retained in state %q", state)
					}
				})
			})
		}
	}
}

func (c *chain) cleanUpRate(t *testing.T) {
	_, err := cache.NewKeyspace(c.rate.Cache, c.rates).Evict(ctx, []string{"k"}, cache.Eviction{})
	succeed(t, err)
}

func TestGracePeriodSurvivesASlowRenewal(t *testing.T) {
	t.Parallel()
	slow := policy.Loads{SoftTimeout: time.Second}
	for why, page := range map[cache.Grace]policy.Policy{
		cache.GraceRevalidating: {StaleWhileRevalidate: time.Hour},
		cache.GraceTimeout:      {StaleIfError: time.Hour, Loads: slow},
	} {
		for _, held := range []string{"k", "page"} { // during the input's load, and after it
			bubble(t, func(w *world) {
				c := w.chain(policy.Policy{}, page)
				w.source.set("k", "old")
				c.page.get(t, "k")
				time.Sleep(time.Minute)
				w.source.set("k", "new")
				release := w.source.hold(held)
				for range 2 {
					c.expectGrace(t, "old", why)
					synctest.Wait()
				}
				release()
			})
		}
	}
}

func TestLoadThatOutlastsItsInputKeepsAGracePeriod(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		c := w.chain(policy.Policy{}, policy.Policy{StaleWhileRevalidate: time.Hour})
		w.source.set("k", "old")
		c.page.get(t, "k")
		w.source.set("k", "new")
		for _, value := range []string{"old", "new"} {
			time.Sleep(time.Minute)
			release := w.source.hold("page")
			c.expectGrace(t, value, cache.GraceRevalidating)
			time.Sleep(2 * rateTTL)
			release()
		}
	})
}

func TestRefreshedInputExpiresItsDependents(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		c := w.chain(policy.Policy{RefreshWindow: time.Second}, policy.Policy{StaleIfError: time.Hour, Local: policy.Local{Disabled: true}})
		w.source.set("k", "old")
		c.page.get(t, "k")
		w.source.set("k", "new")
		w.source.fail("page", errPageOrigin)
		time.Sleep(rateTTL * 3 / 4)
		c.rate.get(t, "k")
		synctest.Wait()
		c.part.ClearLocal()

		explained, err := c.page.Explain(ctx, "k")
		if err != nil || !explained.Validity.Has(explain.Renewed) || explained.Validity.Obsolete != "" {
			t.Errorf("explain: %+v, %v", explained.Validity, err)
		}
		c.expectGrace(t, "old", cache.GraceError)
		w.source.fail("page", nil)
		time.Sleep(time.Minute)
		c.page.expectFrom(t, "k", "new", cache.FromLoader)
	})
}

func TestInvalidatedInputEndsTheGracePeriod(t *testing.T) {
	t.Parallel()
	invalidations := map[string]func(w *world, c *chain){
		"key":           func(w *world, c *chain) { succeed(w.t, c.rate.Invalidate(ctx, "k")) },
		"part":          func(w *world, c *chain) { succeed(w.t, c.part.Invalidate(ctx, "k")) },
		"tag":           func(w *world, c *chain) { c.rate.invalidateTag(w.t, "t") },
		"put":           func(w *world, c *chain) { succeed(w.t, c.rate.Put(ctx, "k", []byte("old"), cache.PutOptions{})) },
		"eviction":      func(w *world, _ *chain) { w.del("k") },
		"namespace":     func(w *world, c *chain) { _, err := c.rate.InvalidateEverything(ctx); succeed(w.t, err) },
		"forced reload": func(w *world, c *chain) { _, err := c.rate.Read(ctx, "k", cache.Want{Anew: true}); succeed(w.t, err) },
	}
	moments := map[string]func(w *world, c *chain){
		"live":    func(*world, *chain) {},
		"expired": func(*world, *chain) { time.Sleep(5 * time.Minute) },
		"renewed": func(w *world, c *chain) { time.Sleep(5 * time.Minute); c.part.get(w.t, "k") },
	}
	for _, name := range []string{"grace", "stale-ttl"} {
		for how, invalidate := range invalidations {
			for when, wait := range moments {
				t.Run(fmt.Sprint(name, ", ", how, ", ", when), func(t *testing.T) {
					bubble(t, func(w *world) {
						c := w.chain(ratePolicies[name], anHourOfGrace)
						w.source.set("k", "old")
						c.page.get(t, "k")
						w.source.fail("page", errPageOrigin)
						wait(w, c)
						invalidate(w, c)
						c.rate.get(t, "k") // a load after the invalidation must not restore the lineage
						time.Sleep(rateTTL + time.Second)
						if found, err := c.page.Get(ctx, "k"); !errors.Is(err, errPageOrigin) {
							t.Errorf("page = %q with grace %q and error %v", found.Value, found.Grace, err)
						}
					})
				})
			}
		}
	}
}
