// Package transaction makes invalidations wait for the commit of the change that
// they are for. One that is sent earlier lets a reader load the old row once more,
// and nothing drops that copy before its ttl.
//
// Tx does so for database/sql; AfterCommit is the part to use with any other client
// of a database. Nothing here is durable: a process that dies between the commit and
// its invalidations leaves the old values for what remains of their ttl.
package transaction

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/cocache/cocache/runtime/cache"
)

// Invalidator is a cache that takes part in a transaction; *cache.Cache is one. It
// bounds its own time, and can be compared, as every pointer can.
type Invalidator interface {
	InvalidateAll(ctx context.Context, keys []string) []cache.Invalidation
}

// AfterCommit collects what one transaction invalidates. The zero AfterCommit is
// empty; a transaction that rolled back needs no Run, only a new one for the next
// try. It is safe for concurrent use.
type AfterCommit struct {
	mu    sync.Mutex
	drops []drop // guarded by mu; in the order in which caches were first named
}

// drop is what goes from one cache.
type drop struct {
	cache Invalidator
	keys  []string
}

// Invalidate makes Run drop keys from c.
func (a *AfterCommit) Invalidate(c Invalidator, keys ...string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	i := slices.IndexFunc(a.drops, func(d drop) bool { return d.cache == c })
	if i < 0 {
		i = len(a.drops)
		a.drops = append(a.drops, drop{cache: c})
	}
	a.drops[i].keys = append(a.drops[i].keys, keys...)
}

// Run invalidates what was collected, though ctx has ended, and forgets it. Call it
// when the transaction has committed, and when nobody knows whether it has. Caches
// follow each other as they were first named: name what is read before what is made
// of it. One that fails keeps no other from its turn; the error names each key that
// was neither invalidated nor queued for another try.
func (a *AfterCommit) Run(ctx context.Context) error {
	a.mu.Lock()
	drops := a.drops
	a.drops = nil
	a.mu.Unlock()
	var errs []error
	for _, d := range drops {
		errs = append(errs, d.run(context.WithoutCancel(ctx)))
	}
	return errors.Join(errs...)
}

func (d drop) run(ctx context.Context) error {
	keys := unique(d.keys)
	var errs []error
	for i, o := range d.cache.InvalidateAll(ctx, keys) {
		if o.Err != nil {
			errs = append(errs, fmt.Errorf("key %.100q: %w", keys[i], o.Err))
		}
	}
	return errors.Join(errs...)
}

// unique leaves the first of each key.
func unique(keys []string) []string {
	seen := make(map[string]bool, len(keys))
	return slices.DeleteFunc(keys, func(key string) bool {
		again := seen[key]
		seen[key] = true
		return again
	})
}
