package usage

// This file keeps the last use of each token in its tenant's record.

import (
	"context"
	"time"
)

func (l *Ledger) takeUses() {
	if l.catalog == nil {
		return
	}
	l.catalog.TakeUses(func(tenant, id, token string, minute time.Time) {
		l.mu.Lock()
		defer l.mu.Unlock()
		a := l.accountLocked(tenant, id)
		if a.uses == nil {
			a.uses = map[string]time.Time{}
		}
		a.uses[token] = minute
	})
}

// LastUses returns the minute in which any instance last saw each token of a tenant, by the token's ID.
func (l *Ledger) LastUses(ctx context.Context, tenant, id string) (map[string]time.Time, error) {
	l.takeUses()
	r, err := l.read(ctx, recordKey(tenant, id))
	return r.uses, err
}
