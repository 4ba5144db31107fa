package cache_test

import (
	"testing"
	"time"

	"github.com/cocache/cocache/internal/keystats"
	"github.com/cocache/cocache/runtime/cache"
)

// keyFollower is an Observer that has only samples of keys.
type keyFollower struct{ stats *keystats.Namespace }

func (keyFollower) Read(cache.Source, time.Duration) {}
func (keyFollower) Load(time.Duration)               {}
func (keyFollower) Waited(time.Duration)             {}
func (f keyFollower) KeyStats() *keystats.Namespace  { return f.stats }

func TestCausesOfMissesWithRemoteLeases(t *testing.T) {
	bubble(t, func(w *world) {
		sampler := keystats.New("a")
		stats := sampler.Open("n")
		a := w.lessor(func(o *cache.Options) {
			o.Policy.TTL = time.Minute
			o.Observer = keyFollower{stats}
		})
		for range 3 {
			a.mustFill("k", a.ticket("k"), "v")
			time.Sleep(2 * time.Minute)
		}
		sampler.Advance()
		sampler.Advance()
		if got := stats.Misses(); got["new"] != 1 || got["expired"] != 2 || got["invalidated"] != 0 {
			t.Errorf("the misses of a key that expired twice are %v", got)
		}
	})
}

func TestExpiriesOfAbsentKeysAreCounted(t *testing.T) {
	bubble(t, func(w *world) {
		sampler := keystats.New("a")
		stats := sampler.Open("n")
		a := w.instance(func(o *cache.Options) { o.Observer = keyFollower{stats} })
		a.get(t, "missing")
		time.Sleep(time.Minute)
		a.get(t, "missing")
		sampler.Advance()
		if got := stats.Summary().Details.Expiries; !got.MostlyAbsent() {
			t.Errorf("the expiries of a negative entry are %+v", got)
		}
	})
}
