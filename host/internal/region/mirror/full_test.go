package mirror_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/internal/region/mirror"
)

// The follower is cut off while the home region changes, so that it gets all changes in one batch.
func TestFullFollowerCopiesOnlyRemovals(t *testing.T) {
	var namespaces []string
	for i := range 16 { // which takes more room than the revoked token frees
		namespaces = append(namespaces, fmt.Sprintf(`"catalog-%d": {"ttl": "1m"}`, i))
	}
	manyCaches := `{"plan": "basic", "namespaces": {` + strings.Join(namespaces, ", ") + `}}`
	for name, grow := range map[string]func(home *site){
		"new tenant":                     func(home *site) { home.put("blog", oneCache) },
		"larger definition":              func(home *site) { home.put("bank", twoCaches) },
		"larger definition, same record": func(home *site) { home.put("shop", manyCaches) },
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
