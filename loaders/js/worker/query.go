package worker

import (
	"context"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/worker/wire"
)

// Query implements capability.Querier in the worker by asking the host.
func (h *remoteHost) Query(ctx context.Context, q capability.Query) ([]byte, error) {
	reply, err := h.ask(ctx, func(id uint64) wire.Message { return &wire.Query{CallID: h.call, ID: id, Query: q} })
	if err != nil {
		return nil, err
	}
	return reply.Rows, reply.Err
}

// query runs a worker's query in the host.
func (c *call) query(ctx context.Context, q capability.Query) ([]byte, error) {
	querier, ok := c.host.(capability.Querier)
	if !ok {
		return nil, capability.DatabaseDenied(q.Database)
	}
	return querier.Query(ctx, q)
}
