package mirror_test

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/host/internal/region/mirror"
)

// largeCache is oneCache with a setting that takes more room than a revoked token frees.
var largeCache = strings.Replace(oneCache, `"deployable"`, `"settings": {"padding": "`+strings.Repeat("x", 1000)+`"}, "deployable"`, 1)

// The follower is cut off while the home region changes, so that it gets all changes in one batch.
func TestFullFollowerCopiesOnlyRemovals(t *testing.T) {
	for name, grow := range map[string]func(home *site){
		"new tenant":                     func(home *site) { home.put("blog", oneCache) },
		"larger definition":              func(home *site) { home.put("bank", twoCaches) },
		"larger definition, same record": func(home *site) { home.put("shop", largeCache) },
		"token that replaces another":    func(home *site) { home.issue("shop", "the-replacement") },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "eu", func(w *world) {
				w.eu.put("shop", oneCache)
				w.eu.put("bank", oneCache)
				w.eu.put("closed", oneCache)
				leaked := w.eu.issue("shop", "leaked")
				w.settle()

				w.us.isolated.Store(true)
				w.eu.revoke("shop", "leaked")
				w.eu.delete("closed")
				w.settle()
				afterRemovals := w.eu.content()
				grow(w.eu)
				w.us.full.Store(true)
				w.us.isolated.Store(false)
				w.awaitRecovery()

				w.wantTokens(false, leaked)
				if got := w.us.content(); got != afterRemovals {
					t.Errorf("the full follower has\n%s\nwant only the removals:\n%s", got, afterRemovals)
				}
				if report := w.eu.reportOn(w.us); report.State != mirror.Failed {
					t.Errorf("the home region reports %+v, want a failure", report)
				}

				w.us.full.Store(false)
				w.awaitRecovery()
				w.wantEqual()
			})
		})
	}
}

func TestNewTenantDoesNotKeepAFullFollowerFromFreeingRoom(t *testing.T) {
	inWorld(t, "eu", func(w *world) {
		w.eu.put("shop", largeCache)
		w.settle()
		w.us.isolated.Store(true)
		w.eu.put("shop", oneCache)
		w.settle()
		want := w.eu.content()
		w.eu.put("blog", oneCache)
		w.us.full.Store(true)
		w.us.isolated.Store(false)
		w.awaitRecovery()
		if got := w.us.content(); got != want {
			t.Errorf("the full follower has\n%s\nwant the smaller definition alone:\n%s", got, want)
		}
	})
}

// The new home region never got the token, so nobody can revoke it there.
func TestFullFormerHomeDropsItsUnsentToken(t *testing.T) {
	inWorld(t, "eu", func(w *world) {
		w.eu.put("shop", oneCache)
		w.settle()
		w.eu.isolated.Store(true)
		unsent := w.eu.issue("shop", "unsent")
		w.us.setHome("us")
		w.ap.setHome("us")
		w.settle()
		w.us.put("shop", largeCache)
		w.us.put("blog", oneCache)
		w.eu.full.Store(true)
		w.eu.setHome("us")
		w.eu.isolated.Store(false)
		w.awaitRecovery()
		w.wantTokens(false, unsent)
		if w.eu.record("blog").ID != "" {
			t.Error("the full region has stored a new tenant")
		}
	})
}
