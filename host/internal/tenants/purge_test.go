package tenants

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/purge"
)

func TestPurgeWaitsUntilEveryInstanceHasClosedTheTenant(t *testing.T) {
	inFleet(t, func(f *fleet) {
		a, b := f.start(), f.start()
		id := a.put("shop", oneCache).ID
		a.putSecret("shop", "value")
		token := a.issue("shop", "ci")
		f.settle()
		closed := make(chan struct{})
		b.closing.Store(&closed)
		if a.delete("shop") || len(f.takePurged()) > 0 {
			f.Fatal("the data was purged while an instance could still write")
		}
		if got, _ := b.Get(f.Context(), operator, "shop"); !got.Deleting || b.Token(token) != nil {
			f.Errorf("during the deletion: %+v", got)
		}
		close(closed)
		f.settle()
		if got := f.takePurged(); !slices.Equal(got, []purge.Selection{purge.Prefix(nsname.Prefix("shop", id))}) {
			f.Errorf("purged %v", got)
		}
		for _, stored := range []string{f.content(), a.disk(), b.disk()} {
			if strings.Contains(stored, "shop") || strings.Contains(stored, "users") || strings.Contains(stored, "api-key") {
				f.Errorf("a trace remains: %q", stored)
			}
		}
		if b.put("shop", oneCache).ID == id || b.secret("shop") != "" {
			f.Error("the new tenant inherits from the old one")
		}
	})
}

func TestDeletionResumesAfterACrash(t *testing.T) {
	inFleet(t, func(f *fleet) {
		a := f.start()
		a.put("shop", oneCache)
		if a.purgeFails.Store(true); a.delete("shop") {
			f.Fatal("the deletion is complete without a purge")
		}
		a.offline.Store(true) // its report stays, as after a crash
		a.Close()
		b := f.start()
		time.Sleep(reportTTL)
		f.settle()
		_, refused := b.Get(f.Context(), operator, "shop")
		if f.wantCode(refused, "tenant-not-found"); len(f.takePurged()) != 1 {
			f.Error("the deletion was not resumed")
		}
	})
}

func TestDroppedNamespaceIsPurgedBeforeItsNameIsUsedAgain(t *testing.T) {
	inFleet(t, func(f *fleet) {
		a := f.start()
		id := a.put("shop", twoCaches).ID
		a.purgeFails.Store(true)
		if got := a.put("shop", oneCache); !slices.Equal(got.Dropped, []string{"orders"}) || !slices.Equal(got.Purging, got.Dropped) {
			f.Errorf("got %+v", got)
		}
		f.wantCode(a.tryPut(operator, "shop", twoCaches), "namespace-deleting")
		a.purgeFails.Store(false)
		f.settle()
		a.put("shop", twoCaches)
		f.settle()
		if got := f.takePurged(); !slices.Equal(got, []purge.Selection{purge.Name(nsname.Prefix("shop", id) + "orders")}) {
			f.Errorf("purged %v", got)
		}
	})
}
