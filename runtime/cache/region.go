package cache

// This file decides what the append to the region log means for the caller of a write (I30). Each
// write calls tiers.Logging, applies itself locally, and then calls one of these functions.

import (
	"context"
	"slices"

	"github.com/cocache/cocache/runtime/internal/coherence"
)

// commit appends a write that was applied locally. A failed append is always queued, and is also an
// error if the policy asks for one.
func (c *Cache) commit(ctx context.Context, op Op, w coherence.Logged) Invalidation {
	queued, err := w.Commit(ctx)
	if err == nil || queued && c.retries(ctx) {
		return Invalidation{Queued: queued}
	}
	return Invalidation{Err: notLogged(op, err)}
}

// commitAll appends invalidations with the given local outcomes, and updates those.
func (c *Cache) commitAll(ctx context.Context, op Op, w coherence.Logged, outcomes []Invalidation) {
	var logged Invalidation
	switch {
	case w.Append == nil:
		return
	case slices.Contains(outcomes, Invalidation{}):
		logged = c.commit(ctx, op, w)
	case slices.Contains(outcomes, Invalidation{Queued: true}):
		if err := w.Defer(ctx); err != nil {
			logged.Err = notLogged(op, err)
		}
	}
	for i, local := range outcomes {
		if local.Err == nil && logged != (Invalidation{}) {
			outcomes[i] = logged
		}
	}
}

// notLogged is the error of a write that only this region has applied.
func notLogged(op Op, err error) error {
	return &WriteError{Op: op.String(), OutcomeUnknown: true, Err: err}
}
