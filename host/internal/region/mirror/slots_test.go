package mirror_test

import (
	"fmt"
	"strings"
	"testing"
)

const withRule = `{"plan": "basic", "namespaces": {"users": {"ttl": "1m", %s"invalidate-on": [{"database": "main", "table": "users", "key": "{id}"}]}}}`

// replicateIn gives all regions a database, and one of them its slot. Nothing connects to it.
func (w *world) replicateIn(region *site) {
	for _, s := range w.sites {
		settings := "standby-url: 'postgres://app@standby.invalid/db'"
		if s == region {
			settings = "replication: { publication: cocache, slot: cocache, max-lag: 5s }"
		}
		s.plans = "{ basic: { allow: { databases: main } } }"
		s.sections = "databases: { main: { url: 'postgres://app@primary.invalid/db', " + settings + " } }"
		s.reload()
	}
	w.settle()
}

func (s *site) wantOffline(want bool) {
	s.w.Helper()
	c := s.running.Load().catalog
	t, err := c.Peek(c.Config(), "shop")
	if err != nil || (t.Offline["users"] != nil) != want {
		s.w.Fatalf("%s has %+v, %v", s.name, t, err)
	}
}

func TestOneRegionsSlotServesAll(t *testing.T) {
	for i, name := range []string{"home", "follower"} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "eu", func(w *world) {
				w.replicateIn(w.sites[i])
				w.eu.put("shop", fmt.Sprintf(withRule, ""))
				w.awaitRecovery()
				for _, s := range w.sites {
					s.wantOffline(false)
				}
				w.eu.wantProblems(w.ap)
				w.replicateIn(nil)
				w.awaitRecovery()
				w.eu.wantProblems(w.ap, "unservable shop")
			})
		})
	}
}

func TestRuleThatNoRegionAppliesIsRefused(t *testing.T) {
	inWorld(t, "eu", func(w *world) {
		w.replicateIn(nil)
		if refused := w.eu.tryPut("shop", fmt.Sprintf(withRule, "")); refused == nil || !strings.Contains(refused.Detail, "no replication section") {
			t.Errorf("got %+v", refused)
		}
	})
}

func TestUnsharedNamespaceNeedsItsOwnSlot(t *testing.T) {
	inWorld(t, "eu", func(w *world) {
		unshared := fmt.Sprintf(withRule, `"cross-region": "off", `)
		w.replicateIn(w.us)
		if refused := w.eu.tryPut("shop", unshared); refused == nil || !strings.Contains(refused.Detail, "no replication section") {
			t.Fatalf("got %+v", refused)
		}
		w.replicateIn(w.eu)
		w.eu.put("shop", unshared)
		w.awaitRecovery()
		w.eu.wantOffline(false)
		w.us.wantOffline(true)
		w.eu.wantProblems(w.us, "unservable shop")
	})
}

func TestRegionsOwnTenantNeedsItsOwnSlot(t *testing.T) {
	inWorld(t, "", func(w *world) {
		w.replicateIn(w.us)
		w.us.put("shop", fmt.Sprintf(withRule, ""))
		w.replicateIn(w.eu)
		w.us.wantOffline(true)
		w.setHome("eu")
		w.settle()
		w.us.wantOffline(true)
	})
}
