//go:build linux

package regions_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// A fault begins during the writes, and is healed after the last one. heal also checks that the
// fault has had its effect.
type fault struct {
	name  string
	begin func(w *world, t *testing.T, r *region, dice *rand.Rand) (heal func())
}

var faults = []fault{
	{"cut links", (*world).cutLinks},
	{"kill a follower and a writer", (*world).killInstances},
	{"trim the log", (*world).trimLog},
	{"restart a Redis", (*world).restartRedis},
	{"pause the standby", (*world).pauseStandby},
}

// cutLinks isolates a region in both directions.
func (w *world) cutLinks(t *testing.T, r *region, _ *rand.Rand) func() {
	var links []*servicetest.Link
	for peer, link := range r.links {
		links = append(links, link, peer.links[r])
	}
	for _, link := range links {
		link.Cut()
	}
	return func() {
		servicetest.Eventually(t, r.name+" notices the partition", func() bool {
			return metric(t, "cocache_region_up", r.instances[:]...) < float64(len(r.instances)*len(r.links))
		})
		for _, link := range links {
			link.Restore()
		}
	}
}

// killInstances kills an instance that follows a peer, and one in another region. Both take writes.
func (w *world) killInstances(t *testing.T, r *region, dice *rand.Rand) func() {
	follower := -1
	servicetest.Eventually(t, r.name+" has a follower", func() bool {
		follower = slices.IndexFunc(r.instances[:], func(in *instance) bool { return metric(t, "cocache_region_follower", in) > 0 })
		return follower >= 0
	})
	others := slices.DeleteFunc(slices.Clone(w.instances), func(in *instance) bool { return in.region == r })
	victims := []*instance{r.instances[follower], pick(dice, others)}
	for _, in := range victims {
		in.process.Load().Kill()
	}
	return func() {
		for _, in := range victims {
			w.launch(t, in)
		}
	}
}

// trimLog overruns a region's log while its peers cannot read it.
func (w *world) trimLog(t *testing.T, r *region, _ *rand.Rand) func() {
	sweeps := func(peer *region) float64 {
		return metric(t, fmt.Sprintf("cocache_region_sweeps_total{peer=%q}", r.name), peer.instances[:]...)
	}
	before := map[*region]float64{}
	for peer := range r.links {
		peer.links[r].Cut()
		before[peer] = sweeps(peer)
	}
	return func() {
		var filling sync.WaitGroup
		for _, in := range r.instances {
			filling.Go(func() {
				for i := range logLength { // together well above the length, which is approximate
					if got := in.send(fmt.Sprint("DELETE /v1/namespaces/unrelated/keys/", i), ""); got.Status != http.StatusNoContent {
						t.Errorf("%s: DELETE = %d %s", in.name, got.Status, got.Body)
						return
					}
				}
			})
		}
		filling.Wait()
		for peer := range r.links {
			peer.links[r].Restore()
		}
		for peer := range r.links {
			servicetest.Eventually(t, peer.name+" sweeps", func() bool { return sweeps(peer) > before[peer] })
		}
	}
}

// restartRedis loses a region's entries and cursors, and a log with records that one peer has not read.
func (w *world) restartRedis(t *testing.T, r *region, dice *rand.Rand) func() {
	link := pick(dice, slices.DeleteFunc(slices.Clone(w.regions), func(peer *region) bool { return peer == r })).links[r]
	link.Cut()
	r.redis.Kill(t)
	r.redis.Restart(t)
	return func() {
		r.redis.Kill(t)
		r.redis.Restart(t)
		link.Restore()
	}
}

func (w *world) pauseStandby(t *testing.T, _ *region, _ *rand.Rand) func() {
	const lagging = `cocache_standby_fallbacks_total{reason="lagging"}`
	before := metric(t, lagging, w.instances...)
	resume := w.standby.PauseReplay(t)
	return func() {
		if metric(t, lagging, w.instances...) == before {
			t.Error("no load has found the standby lagging")
		}
		resume()
	}
}
