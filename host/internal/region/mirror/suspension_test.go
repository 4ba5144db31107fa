package mirror_test

import "testing"

func (s *site) setSuspended(suspended bool) {
	s.w.Helper()
	_, refused := s.api().SetSuspended(s.w.Context(), operator, "shop", suspended)
	s.w.must(refused)
}

func (w *world) wantSuspended(want bool, when string) {
	w.Helper()
	for _, s := range w.sites {
		if r := s.record("shop"); r.ID == "" || r.IsSuspended() != want {
			w.Errorf("%s, %s has the marks %v", when, s.name, r.Revoked.Tokens)
		}
	}
}

func TestSuspensionReachesAllRegions(t *testing.T) {
	inWorld(t, "eu", func(w *world) {
		w.eu.put("shop", oneCache)
		w.settle()
		if _, refused := w.us.api().SetSuspended(w.Context(), operator, "shop", true); refused == nil || refused.Code != "not-home-region" {
			t.Errorf("a follower answers %v", refused)
		}
		snapshot := w.eu.snapshot()
		w.eu.setSuspended(true)
		w.settle()
		w.wantSuspended(true, "after the suspension")

		w.eu.rebuild(snapshot)
		w.awaitRecovery()
		w.wantSuspended(true, "after the home region has lost it")

		w.eu.setSuspended(false)
		w.settle()
		w.wantSuspended(false, "after the resumption")
		w.wantEqual()
	})
}

func TestPromotionOfARegionThatMissedTheSuspensionKeepsIt(t *testing.T) {
	inWorld(t, "eu", func(w *world) {
		w.eu.put("shop", oneCache)
		w.settle()
		w.us.isolated.Store(true)
		w.eu.setSuspended(true)
		w.settle()
		w.setHome("us")
		w.us.put("shop", twoCaches)
		w.us.isolated.Store(false)
		w.awaitRecovery()
		w.wantSuspended(true, "after the promotion")
	})
}

func TestAdoptionKeepsTheSuspensionOfAFollowersOwnTenant(t *testing.T) {
	inWorld(t, "", func(w *world) {
		w.eu.put("shop", oneCache)
		w.us.put("shop", oneCache)
		w.us.setSuspended(true)
		w.setHome("eu")
		w.settle()
		if w.eu.record("shop").IsSuspended() {
			t.Error("the home region's tenant is suspended without the operator's decision")
		}
		w.us.adopt("shop", "")
		w.settle()
		w.wantSuspended(true, "after the adoption")
	})
}
