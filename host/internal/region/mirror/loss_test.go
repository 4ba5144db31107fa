package mirror_test

import (
	"fmt"
	"slices"
	"testing"
)

func (s *site) wantUnsent(want ...string) {
	s.w.Helper()
	if got := s.record("shop").Unsent.Changes; !slices.Equal(got, want) {
		s.w.Errorf("%s lists %q as unsent, want %q", s.name, got, want)
	}
}

func TestRestoredHomeReportsLostCredentials(t *testing.T) {
	for name, change := range map[string]func(*site){
		"definition": func(s *site) { s.put("shop", twoCaches) },
		"revocation": func(s *site) { s.revoke("shop", "leaked") },
		"many changes": func(s *site) {
			s.issue("shop", "brief")
			s.revoke("shop", "brief")
			s.putSecret("shop", "value")
			for n := range 30 {
				s.put("shop", fmt.Sprintf(`{"plan": "basic", "namespaces": {"users": {"ttl": "%dm"}}}`, n+1))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "eu", func(w *world) {
				w.onboard()
				snapshot := w.eu.snapshot()
				late := w.eu.issue("shop", "late")
				w.must(w.eu.api().PutSecret(w.Context(), operator, "shop", "later", []byte("value"), false))
				w.settle()
				w.eu.isolated.Store(true)
				w.eu.rebuild(snapshot)
				change(w.eu)
				w.eu.isolated.Store(false)
				w.awaitRecovery()
				w.wantTokens(false, late)
				w.us.wantUnsent("token late", "secret later")
				w.eu.wantProblems(w.us, "unsent shop")
				w.us.adopt("shop", "")
				w.awaitRecovery()
				w.eu.wantProblems(w.us)
			})
		})
	}
}

// No follower has the token, and the disk copy that has it returns after the change.
func TestDiskCopyReportsLostCredentials(t *testing.T) {
	inWorld(t, "eu", func(w *world) {
		w.onboard()
		w.eu.isolated.Store(true)
		snapshot, disk := w.eu.snapshot(), w.eu.dir
		w.eu.issue("shop", "late")
		w.eu.rebuild(snapshot)
		w.settle()
		w.eu.put("shop", twoCaches)
		w.eu.stop()
		w.eu.dir = disk
		w.eu.start()
		w.settle()
		w.eu.wantUnsent("token late")
	})
}

func TestPromotedSnapshotReportsALostSecret(t *testing.T) {
	inWorld(t, "eu", func(w *world) {
		w.onboard()
		w.ap.isolated.Store(true)
		w.eu.putSecret("shop", "a-later-secret")
		w.settle()
		w.eu.stop()
		w.us.setHome("us")
		w.settle()
		w.ap.setHome("ap")
		w.settle()
		w.us.setHome("ap")
		w.ap.isolated.Store(false)
		w.settle()
		w.us.wantUnsent("secret api-key")
	})
}

// More are removed than a record lists, and the home region relearns some of that from another follower.
func TestRemovedCredentialsAreNotReportedAsLost(t *testing.T) {
	for _, count := range []int{1, 40} {
		t.Run(fmt.Sprint(count), func(t *testing.T) {
			inWorld(t, "eu", func(w *world) {
				w.onboard()
				snapshot := w.eu.snapshot()
				w.eu.issue("shop", "late")
				w.settle()
				w.ap.isolated.Store(true)
				w.eu.revoke("shop", "late")
				for range count {
					w.eu.putSecret("shop", "another-value")
				}
				w.must(w.eu.api().DeleteSecret(w.Context(), operator, "shop", "api-key"))
				w.settle()
				w.eu.rebuild(snapshot)
				w.settle()
				w.ap.isolated.Store(false)
				w.awaitRecovery()
				w.wantEqual()
				for _, s := range w.sites {
					s.wantUnsent()
				}
			})
		})
	}
}
