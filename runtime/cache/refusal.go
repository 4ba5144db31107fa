package cache

// This file handles loaded results that step 5 does not send to L1.

import (
	"cmp"
	"context"

	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// overQuota reports whether Options.Reserve refuses the loaded result.
func (l *load) overQuota() bool {
	if l.value.TTL == policy.Off || l.admitsUnmeasured(l.key, &l.value) {
		return false
	}
	err := l.reserve(l.sizeOf(l.key, l.value))
	if err != nil {
		l.because(cmp.Or(cause.Of(err), cause.Setting.With(storageQuota)))
	}
	return err != nil
}

// refuseFill keeps a loaded result out of L1. Its callers still get it.
func (l *load) refuseFill() {
	l.step, l.localOnly, l.Lookup.Degraded = stepLoad, true, FillRefused
	l.recordFill(l1.Filled{}, nil)
	l.storeDegraded()
}

// discardSuperseded removes the values that a forced reload or a revalidation has outdated
// but cannot replace. It stores an entry that has already expired. If a tag has overtaken a
// revalidation, the old value stays: its own witnesses tell an expiry from an invalidation (I48).
func (c *Cache) discardSuperseded(ctx context.Context, loads []*load) {
	for _, l := range loads {
		reloaded := l.mode == modeReload && l.replaces && l.localOnly
		revalidated := l.grace.replaces && (l.localOnly && !l.basis.overtaken || l.noStore) && !l.keepsOld
		if !l.leased || !reloaded && !revalidated {
			continue
		}
		reply, err := c.l1.Fill(ctx, l.key, l.token, l1.Fill{State: entry.Negative, TTL: policy.Off, Versions: l.value.Versions, Renews: l.value.Renews})
		if l.leased = err != nil; reloaded && reply.Stored {
			l.publishReload(ctx)
		}
	}
}
