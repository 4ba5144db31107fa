package cache

import (
	"cmp"
	"context"
	"errors"

	"github.com/cocache/cocache/internal/invalidation"
	"github.com/cocache/cocache/internal/regionlog"
)

// InvalidateNamespace invalidates every key of the namespace, with the guarantees of Invalidate. It
// leaves no stale copies, and does not wait for the scan that frees the entries.
//
// If Options.L1 cannot invalidate prefixes, it is InvalidateEverything.
func (c *Cache) InvalidateNamespace(ctx context.Context) Invalidation {
	if c.tiers.Prefixes == nil {
		_, err := c.invalidateEachKey(ctx)
		return Invalidation{Err: err}
	}
	return c.sendPrefixes(ctx, OpInvalidate, []invalidation.Prefix{invalidation.Everything}, regionlog.Change{Kind: invalidation.KindEverything})
}

// InvalidateEverything is InvalidateNamespace, but then waits for the scan, and returns how many keys
// Redis had: values, and what else is remembered of keys. An invalidation that is left to the
// background is an error.
//
// After a *WriteError, the invalidation may not have taken effect. After a *ReadError or the context's
// error, only the scan is unfinished, and it continues in the background. If Options.L1 cannot invalidate
// prefixes, the keys are invalidated as the scan finds them, and every error leaves the rest.
func (c *Cache) InvalidateEverything(ctx context.Context) (keys int, err error) {
	if c.tiers.Prefixes == nil {
		return c.invalidateEachKey(ctx)
	}
	switch outcome := c.InvalidateNamespace(ctx); {
	case outcome.Queued:
		return 0, &WriteError{Op: OpInvalidate.String(), OutcomeUnknown: true, Err: errQueued}
	case outcome.Err != nil:
		return 0, outcome.Err
	}
	keys, err = c.tiers.AwaitSweep(ctx)
	return keys, scanError(ctx, err)
}

var errQueued = errors.New("Redis did not accept all invalidations; repeat the request when it has recovered")

// invalidateEachKey is InvalidateEverything without a record of pending invalidations.
func (c *Cache) invalidateEachKey(ctx context.Context) (keys int, err error) {
	keys, err = c.removeEachKey(ctx, OpInvalidate)
	if err != nil {
		return keys, err
	}
	if _, err := c.tiers.Logging(regionlog.Change{Kind: invalidation.KindEverything}).Commit(ctx); err != nil {
		return keys, notLogged(OpInvalidate, err)
	}
	return keys, nil
}

// removeEachKey removes the keys as a scan finds them, and queues nothing. It then resets L2
// everywhere, because that can hold what Redis has evicted.
func (c *Cache) removeEachKey(ctx context.Context, op Op) (keys int, err error) {
	keys, err = c.tiers.RemoveEachKey(ctx, func(batch []string) error {
		errs := c.tiers.Write(batch, func() []error { return c.l1.Invalidate(ctx, batch, c.rules.Remains()) })
		for i, err := range errs {
			errs[i] = c.written(op, err)
		}
		return cmp.Or(errs...)
	})
	if err != nil {
		return keys, scanError(ctx, err)
	}
	err = c.l1.TellReset(ctx)
	c.ClearLocal()
	if err != nil {
		return keys, &WriteError{Op: op.String(), OutcomeUnknown: outcomeUnknown(err), Err: err}
	}
	return keys, nil
}

// scanError returns the caller's error for the result of a scan, which may be nil.
func scanError(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, new(*WriteError)):
		return err
	}
	return &ReadError{err}
}

// InvalidateNamespace is Cache.InvalidateNamespace. The versions of the entries are remembered.
func (v *Versioned) InvalidateNamespace(ctx context.Context) Invalidation {
	return v.cache.InvalidateNamespace(ctx)
}

// InvalidateEverything is Cache.InvalidateEverything; the versions of what is dropped
// are remembered.
func (v *Versioned) InvalidateEverything(ctx context.Context) (keys int, err error) {
	return v.cache.InvalidateEverything(ctx)
}
