package cache_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
)

// By itself a waiter looks at 0, 2, 6, 14, 30, 62 and 112 ms.
func TestAWaiterIsWoken(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		min, hint, fill, back time.Duration
		reads                 string
	}{
		"by the fill":                 {2 * ms, 71 * ms, 70 * ms, 71 * ms, "read 7"},
		"not before the least pause":  {2 * ms, 63 * ms, 63 * ms, 64 * ms, "read 7"},
		"in vain, once":               {2 * ms, 40 * ms, 70 * ms, 90 * ms, "read 7"},
		"not at all":                  {2 * ms, time.Hour, 70 * ms, 112 * ms, "read 7"},
		"not where the pace is fixed": {50 * ms, 71 * ms, 70 * ms, 100 * ms, "read 3"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				a, b := w.instance(), w.instance(func(o *cache.Options) { o.Policy.LeasePoll.Min = c.min })
				b.stage.changed = make(chan struct{})
				w.source.set("k", "v")
				time.AfterFunc(c.fill, w.source.hold("k"))
				time.AfterFunc(c.hint, func() { close(b.stage.changed) })
				go a.Get(ctx, "k")
				synctest.Wait()
				began := time.Now()
				if found := b.get(w.t, "k"); found.Source != cache.FromL1 || time.Since(began) != c.back {
					w.t.Errorf("from %v after %v, want from l1 after %v", found.Source, time.Since(began), c.back)
				}
				w.wantCommands(b, c.reads)
				if n := b.stage.watches.Load(); n != 0 {
					w.t.Errorf("%d watches go on", n)
				}
			})
		})
	}
}
