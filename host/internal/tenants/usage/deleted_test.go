package usage

import (
	"log/slog"
	"slices"
	"testing"
	"time"
)

// keyID is a Catalog that can unseal only what it has sealed.
type keyID string

func (keyID) TakeUses(func(tenant, tenantID, tokenID string, minute time.Time)) {}

func (k keyID) Seal(_, text string) map[string][]byte {
	return map[string][]byte{string(k): []byte(text)}
}

func (k keyID) Unseal(_ string, sealed map[string][]byte) string { return string(sealed[string(k)]) }

func TestDeletedTenantsAreListedOnceUntilTheyExpire(t *testing.T) {
	staged(t, func(f *fleet) {
		start := func(key keyID) *Ledger { return New(f, f, key, slog.New(slog.DiscardHandler)) }
		want := func(l *Ledger, since time.Time, want ...DeletedTenant) {
			f.Helper()
			if got, err := l.DeletedSince(f.Context(), since); err != nil || !slices.Equal(got, want) {
				f.Errorf("since %v: got %+v, %v; want %+v", since, got, err, want)
			}
		}
		a, restarted := start("first"), start("first")
		now := time.Now().UTC()
		early := DeletedTenant{ID: "early", Name: "shop", Plan: "basic", Deleted: now.Add(-3 * day)}
		for _, d := range []DeletedTenant{early, {ID: "early", Deleted: early.Deleted}, {ID: "expired", Deleted: now.Add(-retention - time.Second)}} {
			if err := a.listAsDeleted(f.Context(), &account{tenant: "shop", id: d.ID, plan: d.Plan}, d.Deleted); err != nil {
				f.Fatal(err)
			}
		}
		late := DeletedTenant{ID: "late", Name: "shop", Plan: "large", Deleted: now}
		f.delete(restarted, "late")
		a.NoteDeletion("shop", "late", "large")
		f.delete(a, "late")

		want(a, time.Time{}, early, late)
		want(a, early.Deleted.Add(time.Second), late)
		want(start("second"), now, DeletedTenant{ID: "late", Deleted: now})
	})
}
