package js

import (
	"context"
	"errors"

	"github.com/cocache/cocache/loaders/capability"
)

// Query implements capability.Querier. Results share the call's buffers with response bodies.
func (h *host) Query(ctx context.Context, q capability.Query) ([]byte, error) {
	h.fetched.Store(true)
	h.beginQueries.Do(func() { h.queries = h.set.BeginQueries(h.bodies) })
	h.beginRequest()
	defer h.endRequest()
	result, err := h.fetch.Query(ctx, h.queries, q)
	if err != nil && (errors.Is(err, context.DeadlineExceeded) || context.Cause(ctx) == context.DeadlineExceeded) {
		h.slowSource.Store(true)
		h.slowQuery.Store(true)
	}
	return result, err
}
