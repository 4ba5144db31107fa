package cache

import (
	"context"
	"errors"
	"slices"

	"github.com/cocache/cocache/internal/invalidation"
	"github.com/cocache/cocache/internal/regionlog"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/l1"
)

// InvalidateEverything drops every key of the namespace, everywhere, and answers how many
// Redis had: values, and what else is remembered of keys. It takes them a frame's worth at
// a time, and ends with ctx or at the first that cannot be dropped; those before it are
// gone. When it returns nil, no instance that hears invalidations goes on serving what
// was there before it began, whether Redis still knew of it or not.
//
// Errors are *ReadError, *WriteError and the context's.
func (c *Cache) InvalidateEverything(ctx context.Context) (keys int, err error) {
	err = c.l1.EachKey(ctx, func(some []string) error {
		for part := range slices.Chunk(some, frame.MaxKeys) {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			done, err := dropped(c.invalidateAll(ctx, part, partOfSweep))
			if keys += done; err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		return keys, c.finishSweep(ctx)
	}
	if _, unread := err.(*l1.Error); unread { // of the search itself
		err = &ReadError{err}
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return keys, err
}

// finishSweep resets L2 everywhere, and logs the sweep as one record. A queued append is an
// error, as a queued invalidation is.
func (c *Cache) finishSweep(ctx context.Context) error {
	if err := c.resetEverywhere(ctx); err != nil {
		return err
	}
	if _, err := c.tiers.Logging(regionlog.Change{Kind: invalidation.KindEverything}).Commit(ctx); err != nil {
		return notLogged(OpInvalidate, err)
	}
	return nil
}

// resetEverywhere drops the copies that outlive what Redis has evicted, and those of what
// was loaded past it.
func (c *Cache) resetEverywhere(ctx context.Context) error {
	err := c.l1.TellReset(ctx)
	c.ClearLocal()
	if err != nil {
		return &WriteError{Op: OpInvalidate.String(), OutcomeUnknown: outcomeUnknown(err), Err: err}
	}
	return nil
}

// errQueued: Redis could not be told, and is told later.
var errQueued = errors.New("Redis did not accept all invalidations; repeat the request when it has recovered")

// dropped counts what was done. What is left to the background is a failure here: a second
// try by hand is cheaper than a queue of all keys. A key that is too long by now is one
// that nobody can read.
func dropped(outcomes []Invalidation) (keys int, err error) {
	for _, outcome := range outcomes {
		switch {
		case outcome.Queued:
			err = &WriteError{Op: OpInvalidate.String(), OutcomeUnknown: true, Err: errQueued}
		case outcome.Err == nil:
			keys++
		case !errors.As(outcome.Err, new(*InvalidError)):
			err = outcome.Err
		}
	}
	return keys, err
}

// InvalidateEverything is Cache.InvalidateEverything; the versions of what is dropped
// are remembered.
func (v *Versioned) InvalidateEverything(ctx context.Context) (keys int, err error) {
	return v.cache.InvalidateEverything(ctx)
}
