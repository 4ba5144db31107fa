package cache

import (
	"context"
	"errors"
	"slices"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/witness"
	"github.com/cocache/cocache/runtime/invalidation"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/regionlog"
)

// Keyspace has the operations that treat a namespace as a key-value database: atomic updates,
// listing and clearing. They ask Redis rather than L2, and never call a loader. Only live values
// count as keys. A Keyspace is safe for concurrent use.
type Keyspace struct {
	cache   *Cache
	l1      *l1.Namespace
	updates wait.KeyLocks
}

// NewKeyspace returns the keyspace of an open namespace and of the L1 that it was opened with.
func NewKeyspace(s Space, in *l1.Namespace) *Keyspace {
	return &Keyspace{cache: s.Underlying(), l1: in}
}

// HasLoader reports whether a key that is missing here may still exist in a source.
func (k *Keyspace) HasLoader() bool { return k.cache.loader != nil }

// KeepsOrder reports whether that many puts of distinct keys may be passed to one PutAll in [Keyspace.InOrder].
// bytes is the size of their keys and values. Each put must also be accepted alone.
func (k *Keyspace) KeepsOrder(puts, bytes int) bool { return k.l1.PutsInOneStep(puts, bytes) }

// InOrder calls putAll, which must store puts that [Keyspace.KeepsOrder] has accepted. No reader of this
// instance then sees one of the values, and afterwards the predecessor of another.
func (k *Keyspace) InOrder(puts []Put, putAll func()) {
	if len(puts) == 1 {
		putAll()
		return
	}
	for _, p := range puts {
		k.cache.stamps.Suspend(p.Key)
	}
	defer func() {
		for _, p := range puts {
			k.cache.stamps.Resume(p.Key)
		}
	}()
	putAll()
}

// Scan returns one page of the keys for which match is true, and the next cursor. An iteration
// starts and ends with cursor 0, and a page may be empty. A key that exists throughout is returned
// at least once, unless its cluster slot moves. count is a hint for the work per page. Errors are
// *ReadError.
func (k *Keyspace) Scan(ctx context.Context, cursor uint64, count int, match func(key string) bool) (keys []string, next uint64, err error) {
	keys, next, err = k.l1.ScanPage(ctx, cursor, count, k.cache.policy.Limits.MaxBatchKeys)
	if err != nil {
		return nil, 0, &ReadError{err}
	}
	keys, err = k.existing(ctx, keys, match)
	return keys, next, err
}

// Each calls visit with all pages that [Keyspace.Scan] would return, until visit fails.
func (k *Keyspace) Each(ctx context.Context, match func(key string) bool, visit func(keys []string) error) error {
	var visitErr error
	err := k.l1.EachKey(ctx, func(page []string) error {
		var keys []string
		keys, visitErr = k.existing(ctx, page, match)
		if visitErr == nil {
			visitErr = visit(keys)
		}
		return visitErr
	})
	if err != nil && visitErr == nil {
		return &ReadError{err}
	}
	return err
}

// existing filters Redis keys down to those that match and hold a value.
func (k *Keyspace) existing(ctx context.Context, keys []string, match func(key string) bool) ([]string, error) {
	c := k.cache
	keys = slices.DeleteFunc(keys, func(key string) bool {
		return !match(key) || c.checkKey(key) != nil || c.pending.Find(key) != nil
	})
	var found []string
	for some := range slices.Chunk(keys, headsPerTrip) {
		exists, err := k.haveValues(ctx, some)
		if err != nil {
			return nil, &ReadError{err}
		}
		for i, key := range some {
			if exists[i] {
				found = append(found, key)
			}
		}
	}
	return found, nil
}

// headsPerTrip bounds the memory of a listing, because an entry's head has all its tags and dependencies.
const headsPerTrip = 200

// haveValues reports for each key whether it has a set, or a value that no tag, dependency, prefix or
// generation has invalidated. It transfers no values.
func (k *Keyspace) haveValues(ctx context.Context, keys []string) ([]bool, error) {
	c, exists := k.cache, make([]bool, len(keys))
	if c.policy.Type == policy.SetStore {
		sizes, err := k.l1.SetSizes(ctx, keys)
		for i, size := range sizes {
			exists[i] = size > 0
		}
		return exists, err
	}
	prefixes, err := c.tiers.CurrentPrefixes(ctx)
	if err != nil {
		return nil, err
	}
	replies := k.l1.ReadHeads(ctx, keys)
	for i := range replies {
		witness.ApplyRecord(prefixes, keys[i], &replies[i])
	}
	c.verifier.Verify(ctx, replies)
	for i := range replies {
		r := &replies[i]
		if r.Err != nil && !errors.Is(r.Err, errPending) {
			return nil, r.Err
		}
		exists[i] = r.Err == nil && c.rules.Classify(&r.Reading) == l1.Hit && r.Reading.Entry.State == entry.Value
	}
	return exists, nil
}

// Delete invalidates a key of a cache and reports atomically whether it had a value. It leaves no
// stale copy. An invalidation that is queued for a retry counts as a deletion.
func (k *Keyspace) Delete(ctx context.Context, key string) (existed bool, err error) {
	c, keys := k.cache, []string{key}
	if err := c.checkKey(key); err != nil {
		return false, err
	}
	valid := true
	prefixes, _ := c.tiers.CurrentPrefixes(ctx)         // after a failure, the deletion fails too
	if c.policy.Tags || prefixes.Latest(key).ID != "" { // the script cannot tell that a tag or prefix has invalidated the value
		current, _, err := k.read(ctx, key)
		valid = current.Exists || err != nil
	}
	var outcome Invalidation
	logged := c.tiers.Logging(regionlog.Change{Kind: invalidation.KindPurge, Keys: keys})
	c.tiers.Write(keys, func() []error {
		errs := c.tiers.Supersede(keys, func() []error {
			existed, err = k.l1.DeleteCopy(logged.Behind(ctx), key)
			return []error{err}
		})
		outcome = c.invalidated(ctx, key, errs[0])
		return errs
	})
	outcomes := []Invalidation{outcome}
	c.reportInvalidated(ctx, invalidation.KindPurge, keys, outcomes)
	c.commitAll(ctx, OpInvalidate, logged, outcomes)
	return existed && valid || outcome.Queued, outcomes[0].Err
}

// Clear removes every key of the namespace. For a store, it is not atomic: a key that is written
// meanwhile may stay, and after an error some keys are gone.
func (k *Keyspace) Clear(ctx context.Context) error {
	if k.cache.policy.Type.Sole() {
		return k.cache.clearStore(ctx)
	}
	_, err := k.cache.InvalidateEverything(ctx)
	return err
}
